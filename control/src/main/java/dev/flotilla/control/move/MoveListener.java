package dev.flotilla.control.move;

import dev.flotilla.proto.control.v1.Move;

/** Learns how moves went, for metrics. Must not block. */
public interface MoveListener {
  MoveListener NONE = new MoveListener() {};

  /** The target serves the slots and the source has deleted them. */
  default void completed(Move move) {}

  /** An attempt has been aborted, or could not begin. */
  default void failed(Move move) {}

  /** A move waits this long, to leave the time to clients. */
  default void rested(long nanos) {}

  /** Frozen slots are served again, by either side, this long after Freeze was sent. */
  default void paused(long nanos) {}
}
