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
public final class CuttableTransport implements Transport {
  private final Transport network;

  /** Tests whether messages to and from a peer are dropped. */
  private volatile IntPredicate isCut = _ -> false;

  public CuttableTransport(Transport network) {
    this.network = network;
  }

  @Override
  public boolean isConnected(int node) {
    return network.isConnected(node);
  }

  public void cutOff() {
    isCut = _ -> true;
  }

  public void cutOff(Set<Integer> nodes) {
    isCut = Set.copyOf(nodes)::contains;
  }

  public void heal() {
    isCut = _ -> false;
  }

  @Override
  public void start(Receiver receiver) {
    network.start(new Filter(receiver));
  }

  @Override
  public void connect(SortedMap<Integer, String> peers) {
    network.connect(peers);
  }

  @Override
  public void send(int toNode, MessageBatch batch) {
    if (!isCut.test(toNode)) {
      network.send(toNode, batch);
    }
  }

  /**
   * Sends a pulse (heartbeats over a distant peer's separate connection), unless the peer is
   * partitioned.
   */
  @Override
  public void sendPulse(int toNode, MessageBatch batch) {
    if (!isCut.test(toNode)) {
      network.sendPulse(toNode, batch);
    }
  }

  @Override
  public long distanceNanos(int node) {
    return network.distanceNanos(node);
  }

  @Override
  public boolean takesPulses(int node) {
    return network.takesPulses(node);
  }

  @Override
  public boolean sendBulk(int toNode, BulkMessage message) {
    return !isCut.test(toNode) && network.sendBulk(toNode, message);
  }

  @Override
  public void close() {
    network.close();
  }

  /** Drops received messages: a partition also loses messages in flight. */
  private final class Filter implements Receiver {
    private final Receiver node;

    Filter(Receiver node) {
      this.node = node;
    }

    @Override
    public void onMessages(int fromNode, MessageBatch batch) {
      if (!isCut.test(fromNode)) {
        node.onMessages(fromNode, batch);
      }
    }

    @Override
    public void onBulk(int fromNode, BulkMessage message) {
      if (!isCut.test(fromNode)) {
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
