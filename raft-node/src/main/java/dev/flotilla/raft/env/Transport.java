package dev.flotilla.raft.env;

import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import java.util.SortedMap;

/**
 * Sends messages to other nodes. Messages may be lost, repeated, delayed and reordered; Raft
 * tolerates all of it. Sending never blocks: when a peer's buffer is full, messages are dropped and
 * counted.
 *
 * <p>A node is distant if it is in another data centre. Distant nodes also exchange pulses: small
 * liveness messages that use a separate connection, so that log entries cannot delay them.
 */
public interface Transport extends AutoCloseable {

  /** Connects and starts delivery. Called once. */
  void start(Receiver receiver);

  /**
   * Sets the nodes to keep connections to, by node id, with the host:port of their gRPC servers.
   * Connections to other nodes are closed.
   *
   * <p>Called on the node's event loop, in its first iteration and after each change, possibly
   * before {@link #start}; must not block.
   */
  default void connect(SortedMap<Integer, String> peers) {}

  /** Returns whether messages can be sent to the node now. */
  default boolean isConnected(int node) {
    return true;
  }

  /**
   * Returns the last measured round-trip time to a distant node, or 0 if the node is in the same
   * data centre or has not been measured. Only performance may depend on the value. Thread-safe.
   */
  default long wanRttNanos(int node) {
    return 0;
  }

  /** Returns whether the node is distant and runs a release that supports pulses. Thread-safe. */
  default boolean acceptsPulses(int node) {
    return wanRttNanos(node) > 0;
  }

  void send(int toNode, MessageBatch batch);

  /** Sends a small batch to a distant node, if possible without waiting behind other batches. */
  default void sendPulse(int toNode, MessageBatch batch) {
    send(toNode, batch);
  }

  /** Sends on the snapshots' own connection. Returns false when the message was dropped. */
  boolean sendBulk(int toNode, BulkMessage message);

  @Override
  void close();

  /** Receives messages. Called on the transport's threads; must not block. */
  interface Receiver {
    void onMessages(int fromNode, MessageBatch batch);

    void onBulk(int fromNode, BulkMessage message);

    void onPeerConnected(int node);

    void onPeerDisconnected(int node);
  }
}
