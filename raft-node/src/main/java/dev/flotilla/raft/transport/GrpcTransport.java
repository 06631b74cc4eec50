package dev.flotilla.raft.transport;

import com.google.protobuf.MessageLite;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.admin.v1.MemoryAccount;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.core.Member;
import dev.flotilla.raft.env.NodeLevel;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.Transport;
import io.grpc.BindableService;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Transport} over gRPC. Each pair of nodes has two streams, for Raft messages and for
 * snapshots, each with its own connection. Distant nodes have a third for pulses.
 *
 * <p>This node dials the peers given to {@link #connect}. A peer that is no longer among them stays
 * connected for a while, so that it can still learn of its removal. Other nodes may dial this one,
 * up to a limit, because they join a group or have not learned of their removal.
 *
 * <p>The {@code Receiver} passed to {@link #start} is notified of a peer's connection before the
 * first message, and of its end after the last, for the Raft stream only.
 */
public final class GrpcTransport implements Transport {
  private static final Logger log = LoggerFactory.getLogger(GrpcTransport.class);
  private static final long CLOSE_NANOS = 300_000_000L;

  // Leaves room for the envelope of a batch that holds one message.
  private static final int MAX_MESSAGE_BYTES = Network.MAX_SERVER_INBOUND_BYTES - (64 << 10);

  /** Limits the connections from nodes that this node does not dial. */
  static final int MAX_UNKNOWN_PEERS = 64;

  /**
   * The sizes of each peer's queues for Raft messages and for snapshots, and how long a peer stays
   * connected after it is no longer needed.
   */
  public record Options(long messageBufferBytes, long bulkBufferBytes, long lingerNanos) {
    public static final Options DEFAULT =
        new Options(
            /* messageBufferBytes= */ 16L << 20,
            /* bulkBufferBytes= */ 4L << 20,
            /* lingerNanos= */ 2_000_000_000L);

    public Options {
      if (messageBufferBytes < Network.BATCH_BYTES || bulkBufferBytes < Network.BATCH_BYTES) {
        throw new IllegalArgumentException("a buffer must hold a batch");
      }
    }
  }

  private final Handshake handshake;
  private final Network network;
  private final Options options;
  private final NodeMemory memory;
  private final RandomGenerator random;
  private final TransportStats stats = new TransportStats();

  /** The peers by node id. Written under the lock only. */
  private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();

  // Guarded by this.
  private final Map<Integer, NodeAddress> dialTargets = new TreeMap<>();

  /** What all peers' streams share, or null before {@link #start}. */
  private PeerLink.@Nullable Shared linkContext;

  private boolean closed;

  public GrpcTransport(int self, long incarnation, String clusterId, Network network) {
    this(self, incarnation, clusterId, network, Options.DEFAULT, RandomGenerator.getDefault());
  }

  /**
   * Creates a transport with the default options. The {@code level} decides which peers are
   * accepted, and a peer's handshake can raise it.
   */
  public GrpcTransport(
      int self,
      long incarnation,
      String clusterId,
      Network network,
      NodeLevel level,
      NodeMemory memory) {
    this(
        new Handshake(self, incarnation, clusterId, level),
        network,
        Options.DEFAULT,
        RandomGenerator.getDefault(),
        memory);
  }

  /** Creates a transport. The {@code incarnation} is that of this node's data directory. */
  public GrpcTransport(
      int self,
      long incarnation,
      String clusterId,
      Network network,
      Options options,
      RandomGenerator random) {
    this(
        new Handshake(self, incarnation, clusterId),
        network,
        options,
        random,
        NodeMemory.unlimited());
  }

  private GrpcTransport(
      Handshake handshake,
      Network network,
      Options options,
      RandomGenerator random,
      NodeMemory memory) {
    this.memory = memory;
    this.handshake = handshake;
    this.network = network;
    this.options = options;
    this.random = random;
  }

  public BindableService service() {
    return new PeerService(this, network);
  }

  /**
   * Refuses new streams with the nodes that the cluster has removed. They are named by incarnation,
   * because a node may return with a new data directory.
   */
  public void refuseRemovedNodes(Map<Integer, Long> incarnations) {
    handshake.removed().putAll(incarnations);
  }

  /** Returns the accounts of the {@link NodeMemory}, and that of the network's unread replies. */
  public List<MemoryAccount> memoryAccounts() {
    List<MemoryAccount> accounts = new ArrayList<>();
    for (NodeMemory.Account each : NodeMemory.Account.values()) {
      String name = each.name().toLowerCase(Locale.ROOT);
      accounts.add(account(name, memory.used(each), memory.limit(each)));
    }
    accounts.add(account("replies", network.replies().heldBytes(), network.replies().maxBytes()));
    return accounts;
  }

  private static MemoryAccount account(String name, long bytes, long limit) {
    return MemoryAccount.newBuilder().setName(name).setBytes(bytes).setLimitBytes(limit).build();
  }

  public TransportStats stats() {
    return stats;
  }

  @Override
  public boolean isConnected(int node) {
    Peer peer = peers.get(node);
    return peer != null && peer.messages().isUp();
  }

  boolean isDialing(int node) {
    Peer peer = peers.get(node);
    return peer != null && peer.isDialing();
  }

  int peerCount() {
    return peers.size();
  }

  @Override
  public synchronized void start(Receiver receiver) {
    if (linkContext != null) {
      throw new IllegalStateException("node " + handshake.self() + "'s transport runs already");
    }
    PeerLink.Shared created =
        new PeerLink.Shared(handshake, receiver, stats, memory, this::onStreamEnded);
    linkContext = created;
    dialTargets.forEach((node, address) -> peer(node, created).dial(address));
  }

  @Override
  public synchronized void connect(SortedMap<Integer, String> addresses) {
    if (closed) {
      return;
    }
    Map<Integer, NodeAddress> parsed = new TreeMap<>();
    addresses.forEach((node, text) -> {
      if (node != handshake.self()) {
        parse(node, text).ifPresent(address -> parsed.put(node, address));
      }
    });
    List<Integer> removed =
        dialTargets.keySet().stream().filter(node -> !parsed.containsKey(node)).toList();
    dialTargets.clear();
    dialTargets.putAll(parsed);
    PeerLink.Shared running = linkContext;
    if (running != null) {
      parsed.forEach((node, address) -> peer(node, running).dial(address));
      removed.forEach(this::disconnectLater);
    }
  }

  private Optional<NodeAddress> parse(int node, String text) {
    try {
      return Optional.of(NodeAddress.parse(text));
    } catch (IllegalArgumentException e) {
      // The peer can still dial this node.
      log.warn("node {}: no valid address for node {}: {}", handshake.self(), node, e.getMessage());
      return Optional.empty();
    }
  }

  private Peer peer(int node, PeerLink.Shared running) {
    return peers.computeIfAbsent(node, id -> new Peer(id, running, options, network, random));
  }

  private void disconnectLater(int node) {
    try {
      network
          .nextLoop()
          .schedule(() -> disconnect(node), options.lingerNanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException networkClosed) {
      log.debug("node {}: the network is closed", handshake.self());
    }
  }

  private synchronized void disconnect(int node) {
    Peer peer = peers.get(node);
    if (peer != null && !dialTargets.containsKey(node)) {
      log.info("node {}: no group is shared with node {} any more", handshake.self(), node);
      peer.stopDialing();
      forgetIfUnused(node, peer);
    }
  }

  private synchronized void onStreamEnded(int node) {
    Peer peer = peers.get(node);
    if (peer != null) {
      forgetIfUnused(node, peer);
    }
  }

  private void forgetIfUnused(int node, Peer peer) {
    if (!dialTargets.containsKey(node) && peer.isUnused()) {
      peers.remove(node);
    }
  }

  /** Registers a stream that a peer has opened and identified, or returns null to refuse it. */
  synchronized <M extends MessageLite> PeerLink<M>.@Nullable Incoming accept(
      int node, Function<Peer, PeerLink<M>> type, EventLoop loop) {
    PeerLink.Shared running = linkContext;
    if (running == null
        || closed
        || node < 1
        || node > Member.MAX_NODE
        || node == handshake.self()) {
      return null;
    }
    if (!peers.containsKey(node) && peers.size() >= dialTargets.size() + MAX_UNKNOWN_PEERS) {
      return null;
    }
    return type.apply(peer(node, running)).newStream(loop, /* dialed= */ false);
  }

  @Override
  public void send(int toNode, MessageBatch batch) {
    Peer peer = peers.get(toNode);
    PeerLink<MessageBatch> link = peer == null ? null : peer.messages();
    if (link == null || !link.isUp()) {
      stats.recordDropped(batch.getMessagesCount());
    } else if (batch.getSerializedSize() <= Network.BATCH_BYTES) {
      link.send(batch);
    } else {
      sendInParts(link, batch);
    }
  }

  /**
   * Splits a large batch, and drops any single message that exceeds the size limit, because the
   * peer would end the stream on receiving it.
   */
  private void sendInParts(PeerLink<MessageBatch> link, MessageBatch batch) {
    MessageBatch.Builder part = batch.toBuilder().clearMessages();
    long bytes = 0;
    for (RaftMessage message : batch.getMessagesList()) {
      int size = message.getSerializedSize();
      if (size > MAX_MESSAGE_BYTES) {
        stats.recordDropped(1);
        log.warn(
            "node {}: group {}: a message of {} bytes to node {} is too large to send, term {}",
            handshake.self(),
            message.getGroup(),
            size,
            link.peer(),
            message.getTerm());
        continue;
      }
      if (bytes > 0 && bytes + size > Network.BATCH_BYTES) {
        link.send(part.build());
        part.clearMessages();
        bytes = 0;
      }
      part.addMessages(message);
      bytes += size;
    }
    if (bytes > 0) {
      link.send(part.build());
    }
  }

  @Override
  public void sendPulse(int toNode, MessageBatch batch) {
    Peer peer = peers.get(toNode);
    if (peer == null) {
      stats.recordDropped(batch.getMessagesCount());
    } else {
      peer.sendPulse(batch);
    }
  }

  @Override
  public long wanRttNanos(int node) {
    Peer peer = peers.get(node);
    return peer == null ? 0 : peer.wanRttNanos();
  }

  @Override
  public boolean acceptsPulses(int node) {
    Peer peer = peers.get(node);
    return peer != null && peer.acceptsPulses();
  }

  @Override
  public boolean sendBulk(int toNode, BulkMessage message) {
    Peer peer = peers.get(toNode);
    PeerLink<BulkMessage> link = peer == null ? null : peer.bulk();
    if (link == null || message.getSerializedSize() > MAX_MESSAGE_BYTES) {
      stats.recordDropped(1);
      return false;
    }
    return link.send(message);
  }

  synchronized boolean isStarted() {
    return linkContext != null;
  }

  int self() {
    return handshake.self();
  }

  NodeLevel level() {
    return handshake.level();
  }

  String clusterId() {
    return handshake.clusterId();
  }

  /** Completes all streams if the network allows; takes about 300 ms at most. */
  @Override
  public void close() {
    List<PeerDialer<?>> closing = new ArrayList<>();
    synchronized (this) {
      closed = true;
      peers.values().forEach(peer -> closing.addAll(peer.close()));
    }
    long deadline = System.nanoTime() + CLOSE_NANOS;
    for (PeerDialer<?> dialer : closing) {
      dialer.awaitClosed(Math.max(TimeUnit.MILLISECONDS.toNanos(1), deadline - System.nanoTime()));
    }
  }
}
