package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.TimePart;
import java.util.concurrent.TimeUnit;

/** Why an attempt had no effect, although another may succeed. */
enum Setback {
  /** A key has changed since it was read. */
  CONFLICT(0),
  /** An older batch has claimed a key. */
  CLAIMED(8),
  /** Another batch is ahead on a key, and will soon have committed. */
  TURN(1),
  /** A transaction holds a key. */
  LOCKED(100),
  /** The balancer or a node has no room for the work. */
  OVERLOAD(100),
  GROUP_DOWN(100);

  /** The longest pause before the next attempt. */
  final long maxPauseNanos;

  Setback(int maxPauseMillis) {
    this.maxPauseNanos = TimeUnit.MILLISECONDS.toNanos(maxPauseMillis);
  }

  /** What the batch waits for until its next attempt. */
  TimePart awaited() {
    return switch (this) {
      case CONFLICT, CLAIMED, TURN, LOCKED -> TimePart.LOCK;
      case OVERLOAD -> TimePart.QUEUED;
      case GROUP_DOWN -> TimePart.LEADER;
    };
  }

  /** Whether other commands keep the batch from its keys. */
  boolean isContention() {
    return awaited() == TimePart.LOCK;
  }
}
