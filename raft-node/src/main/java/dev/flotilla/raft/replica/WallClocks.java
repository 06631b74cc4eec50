package dev.flotilla.raft.replica;

import dev.flotilla.raft.env.Clock;
import java.util.HashMap;
import java.util.Map;

/**
 * The wall clocks of this node and its peers. Each batch of messages carries the sender's
 * wall-clock time. Between batches, a reading advances with this node's monotonic clock, so a jump
 * of this node's wall clock affects no other reading. Confined to the node's event loop thread.
 */
final class WallClocks {
  /** The result if there is no recent reading. This value is smaller than any valid time. */
  static final long UNKNOWN = Long.MIN_VALUE;

  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final long MAX_AGE_NANOS = 10_000_000_000L;

  private record Reading(long wallMillis, long atNanos) {}

  private final int self;
  private final Clock clock;
  private final Map<Integer, Reading> readings = new HashMap<>();

  WallClocks(int self, Clock clock) {
    this.self = self;
    this.clock = clock;
  }

  /** Records a peer's wall clock, as read when its message was sent. */
  void record(int node, long wallMillis, long nowNanos) {
    readings.put(node, new Reading(wallMillis, nowNanos));
  }

  long millis(int node) {
    if (node == self) {
      return clock.wallMillis();
    }
    Reading reading = readings.get(node);
    if (reading == null) {
      return UNKNOWN;
    }
    long ageNanos = clock.nanoTime() - reading.atNanos();
    return ageNanos > MAX_AGE_NANOS ? UNKNOWN : reading.wallMillis() + ageNanos / NANOS_PER_MILLI;
  }
}
