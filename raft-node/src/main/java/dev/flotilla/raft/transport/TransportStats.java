package dev.flotilla.raft.transport;

import java.util.concurrent.atomic.LongAdder;

/** The traffic counters of a node's transport to its peers. Thread-safe. */
public final class TransportStats {
  private final LongAdder sentMessages = new LongAdder();
  private final LongAdder sentBytes = new LongAdder();
  private final LongAdder droppedMessages = new LongAdder();
  private final LongAdder refusals = new LongAdder();

  void recordSent(int messages, int bytes) {
    sentMessages.add(messages);
    sentBytes.add(bytes);
  }

  void recordDropped(int messages) {
    droppedMessages.add(messages);
  }

  void recordRefusal() {
    refusals.increment();
  }

  public long sentMessages() {
    return sentMessages.sum();
  }

  public long sentBytes() {
    return sentBytes.sum();
  }

  /** Returns the number of messages dropped for their size, a full queue or no connection. */
  public long droppedMessages() {
    return droppedMessages.sum();
  }

  /** Returns the number of streams that this node refused because of the peer's handshake. */
  public long refusals() {
    return refusals.sum();
  }
}
