package dev.flotilla.raft.node;

import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.raft.replica.PeerReport;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.raft.wire.MessageCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives messages from other nodes on the transport's threads. Raft messages are decoded and
 * queued for the node's event loop, and bulk messages go to the snapshot transfers.
 */
final class NodeReceiver implements Transport.Receiver {
  private static final Logger log = LoggerFactory.getLogger(NodeReceiver.class);

  private final NodeOptions options;
  private final EventQueue queue;
  private final SnapshotExchange exchange;
  private final NodeMetrics metrics;

  NodeReceiver(
      NodeOptions options, EventQueue queue, SnapshotExchange exchange, NodeMetrics metrics) {
    this.options = options;
    this.queue = queue;
    this.exchange = exchange;
    this.metrics = metrics;
  }

  @Override
  public void onMessages(int fromNode, MessageBatch batch) {
    long bytes = batch.getSerializedSize();
    if (!queue.hasCapacityForPeer(bytes)) {
      metrics.peerBatchesDropped.incrementAndGet();
      return;
    }
    List<EventQueue.GroupMessage> messages = new ArrayList<>(batch.getMessagesCount());
    for (RaftMessage encoded : batch.getMessagesList()) {
      Optional<Message> message = MessageCodec.decode(fromNode, options.node(), encoded);
      if (message.isPresent()) {
        messages.add(
            new EventQueue.GroupMessage(
                encoded.getGroup(),
                message.get(),
                encoded.getIncarnation(),
                encoded.getGroupMillis()));
      } else {
        metrics.peerMessagesRefused.incrementAndGet();
      }
    }
    // A keep-alive replaces the heartbeats of all idle groups.
    if ((!messages.isEmpty() || batch.getKeepAlive())
        && !queue.offerPeer(
            new EventQueue.PeerBatch(fromNode, PeerReport.of(batch), messages, bytes))) {
      metrics.peerBatchesDropped.incrementAndGet();
    }
  }

  @Override
  public void onBulk(int fromNode, BulkMessage message) {
    exchange.onBulk(fromNode, message);
  }

  @Override
  public void onPeerConnected(int node) {
    log.info("{}: connected with node {}", options.name(), node);
  }

  @Override
  public void onPeerDisconnected(int node) {
    log.info("{}: connection with node {} broke", options.name(), node);
    exchange.onPeerDisconnected(node);
    queue.add(new LoopEvent.PeerDisconnected(node));
  }
}
