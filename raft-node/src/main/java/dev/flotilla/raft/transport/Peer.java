package dev.flotilla.raft.transport;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.env.Transport.Receiver;
import java.util.List;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections to one other node: links for Raft messages, snapshots (bulk) and pulses. While
 * this node needs the peer, each link has a dialer. Only the links are thread-safe.
 */
final class Peer {
  private static final Logger log = LoggerFactory.getLogger(Peer.class);

  private final int self;
  private final String cluster;
  private final int node;
  private final Network network;
  private final RandomGenerator random;
  private final PeerLink<MessageBatch> messages;
  private final PeerLink<BulkMessage> bulk;

  /** The link for pulses, which is dialed only if the peer is in another data centre. */
  private final PeerLink<MessageBatch> pulses;

  private final PeerDistance distance;

  private final Receiver receiver;

  /** The dialers of the links, or an empty list while this node does not dial the peer. */
  private volatile List<PeerDialer<?>> dialers = List.of();

  Peer(
      int node,
      PeerLink.Shared shared,
      GrpcTransport.Options options,
      Network network,
      RandomGenerator random) {
    this.self = shared.handshake().self();
    this.cluster = shared.handshake().clusterId();
    this.node = node;
    this.network = network;
    this.random = random;
    this.receiver = shared.receiver();
    this.distance = new PeerDistance(network, this::sendPulse);
    this.messages =
        new PeerLink<>(
            node,
            new StreamType.Messages(),
            options.messageBufferBytes(),
            shared,
            this::onMessagesUp,
            this::onMessagesDown,
            this::onPingOrPong);
    this.bulk =
        new PeerLink<>(
            node,
            new StreamType.Bulk(),
            options.bulkBufferBytes(),
            shared,
            () -> {},
            this::onBulkDown,
            _ -> {});
    this.pulses =
        new PeerLink<>(
            node,
            new StreamType.Pulses(),
            Network.BATCH_BYTES,
            shared,
            distance::ping,
            this::onPulsesDown,
            this::onPingOrPong);
  }

  PeerLink<MessageBatch> messages() {
    return messages;
  }

  PeerLink<BulkMessage> bulk() {
    return bulk;
  }

  PeerLink<MessageBatch> pulses() {
    return pulses;
  }

  long wanRttNanos() {
    return distance.rttNanos();
  }

  /**
   * Sends a pulse. The pulse link is used only while the message link is up too, so that pulses
   * cannot sustain a leader that is unable to send entries.
   */
  void sendPulse(MessageBatch batch) {
    (pulses.isUp() && messages.isUp() ? pulses : messages).send(batch);
  }

  private void onPingOrPong(MessageBatch batch) {
    if (batch.getPing() != 0) {
      sendPulse(MessageBatch.newBuilder().setPong(batch.getPing()).build());
    } else if (batch.getPong() != 0) {
      distance.onPong(batch.getPong());
      // If the pong shows that the peer is distant, prompt the pulse link's dialer to connect.
      if (acceptsPulses() && !pulses.isUp()) {
        dialers.forEach(dialer -> dialer.onLinkNeeded(pulses));
      }
    }
  }

  /** Returns whether the peer is in another data centre and responds to pings. */
  boolean acceptsPulses() {
    return distance.acceptsPulses();
  }

  /** Starts dialing, or changes the address. */
  void dial(NodeAddress address) {
    if (isDialing()) {
      dialers.forEach(dialer -> dialer.setAddress(address));
      return;
    }
    messages.allowDials();
    bulk.allowDials();
    pulses.allowDials();
    // Both nodes dial, because a joining node knows no member until one has contacted it. The node
    // with the higher id dials later and less often.
    boolean dialsFirst = self < node;
    dialers =
        List.of(
            new PeerDialer<MessageBatch>(
                messages, () -> true, dialsFirst, address, network, cluster, random),
            new PeerDialer<BulkMessage>(
                bulk, () -> true, dialsFirst, address, network, cluster, random),
            new PeerDialer<MessageBatch>(
                pulses, this::acceptsPulses, dialsFirst, address, network, cluster, random));
    dialers.forEach(PeerDialer::start);
  }

  /** Ends the streams that this node dialed, but not the streams that the peer dialed. */
  void stopDialing() {
    List<PeerDialer<?>> stopped = dialers;
    dialers = List.of();
    messages.endDialed();
    bulk.endDialed();
    pulses.endDialed();
    stopped.forEach(PeerDialer::close);
  }

  boolean isDialing() {
    return !dialers.isEmpty();
  }

  /** Returns whether there is no stream to the peer and no dialer. */
  boolean isUnused() {
    return !isDialing() && messages.isUnused() && bulk.isUnused() && pulses.isUnused();
  }

  /** Closes all streams; returns the dialers whose connections are still closing. */
  List<PeerDialer<?>> close() {
    messages.close();
    bulk.close();
    pulses.close();
    dialers.forEach(PeerDialer::close);
    return dialers;
  }

  private void onMessagesUp() {
    log.debug("node {}: connected to node {}", self, node);
    receiver.onPeerConnected(node);
    distance.restart();
  }

  private void onMessagesDown() {
    receiver.onPeerDisconnected(node);
    dialers.forEach(dialer -> dialer.onLinkNeeded(messages));
  }

  private void onPulsesDown() {
    distance.ping();
    dialers.forEach(dialer -> dialer.onLinkNeeded(pulses));
  }

  /** Redials the snapshot link. The receiver is not notified, because transfers resume anyway. */
  private void onBulkDown() {
    dialers.forEach(dialer -> dialer.onLinkNeeded(bulk));
  }
}
