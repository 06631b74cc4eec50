package dev.flotilla.server.node;

import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.env.Transport;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.IntPredicate;

/**
 * A Raft transport for fault injection, which can simulate a network partition by dropping all
 * messages to and from some or all peers. Clients can still reach the node.
 */
public final class PartitionableTransport implements Transport {
  private final Transport delegate;

  /** Tests whether messages to and from a peer are dropped. */
  private volatile IntPredicate isPartitioned = _ -> false;

  public PartitionableTransport(Transport delegate) {
    this.delegate = delegate;
  }

  @Override
  public boolean isConnected(int node) {
    return delegate.isConnected(node);
  }

  public void partition() {
    isPartitioned = _ -> true;
  }

  public void partition(Set<Integer> nodes) {
    isPartitioned = Set.copyOf(nodes)::contains;
  }

  public void heal() {
    isPartitioned = _ -> false;
  }

  @Override
  public void start(Receiver receiver) {
    delegate.start(new Filter(receiver));
  }

  @Override
  public void connect(SortedMap<Integer, String> peers) {
    delegate.connect(peers);
  }

  @Override
  public void send(int toNode, MessageBatch batch) {
    if (!isPartitioned.test(toNode)) {
      delegate.send(toNode, batch);
    }
  }

  /** Sends a pulse, unless the peer is partitioned. */
  @Override
  public void sendPulse(int toNode, MessageBatch batch) {
    if (!isPartitioned.test(toNode)) {
      delegate.sendPulse(toNode, batch);
    }
  }

  @Override
  public long wanRttNanos(int node) {
    return delegate.wanRttNanos(node);
  }

  @Override
  public boolean acceptsPulses(int node) {
    return delegate.acceptsPulses(node);
  }

  /** Sends a message of a snapshot transfer, and returns false if the message was dropped. */
  @Override
  public boolean sendBulk(int toNode, BulkMessage message) {
    return !isPartitioned.test(toNode) && delegate.sendBulk(toNode, message);
  }

  @Override
  public void close() {
    delegate.close();
  }

  /** Drops received messages: a partition also loses messages in flight. */
  private final class Filter implements Receiver {
    private final Receiver node;

    Filter(Receiver node) {
      this.node = node;
    }

    @Override
    public void onMessages(int fromNode, MessageBatch batch) {
      if (!isPartitioned.test(fromNode)) {
        node.onMessages(fromNode, batch);
      }
    }

    @Override
    public void onBulk(int fromNode, BulkMessage message) {
      if (!isPartitioned.test(fromNode)) {
        node.onBulk(fromNode, message);
      }
    }

    @Override
    public void onPeerConnected(int peer) {
      node.onPeerConnected(peer);
    }

    @Override
    public void onPeerDisconnected(int peer) {
      node.onPeerDisconnected(peer);
    }
  }
}
