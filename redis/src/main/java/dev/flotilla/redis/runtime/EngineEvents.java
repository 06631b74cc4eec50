package dev.flotilla.redis.runtime;

import com.google.protobuf.ByteString;

/** Receives the engine's events, for metrics. Called from any thread; must be fast. */
public interface EngineEvents {
  EngineEvents NONE = new EngineEvents() {};

  /** A batch has answered its commands, after so many runs. */
  default void batchEnded(int commands, int runs) {}

  /** A batch starts again because a key has changed since it was read. */
  default void conflict() {}

  /** A batch has to wait because an older one has claimed a key. */
  default void yielded() {}

  /** A refused batch is tried again in pieces. */
  default void batchSplit() {}

  /** The lanes themselves have refused so many commands, because this quota is full. */
  default void refusedForQuota(ByteString prefix, int commands) {}

  /** Commands that only read have found so many keys, and missed so many. */
  default void lookedUp(int hits, int misses) {}
}
