package dev.flotilla.control.move;

import dev.flotilla.proto.control.v1.Move;

/** Observes moves (slot migrations) for metrics. Methods must not block. */
public interface MoveListener {
  MoveListener NONE = new MoveListener() {};

  /** Called when the target group serves the slots and the source group has deleted its copy. */
  default void onCompleted(Move move) {}

  /** Called when an attempt was aborted or could not start. */
  default void onFailed(Move move) {}

  /** Called when a group serves the slots again, with the time for which they were frozen. */
  default void onPauseEnded(long nanos) {}
}
