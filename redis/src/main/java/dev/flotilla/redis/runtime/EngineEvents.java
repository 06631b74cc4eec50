package dev.flotilla.redis.runtime;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.RedisLimit;

/** Receives the engine's events, for metrics. Called from any thread; must be fast. */
public interface EngineEvents {
  EngineEvents NONE = new EngineEvents() {};

  /** A batch has answered its commands, after so many runs. */
  default void batchEnded(int commands, int runs) {}

  /** A batch starts again because a key has changed since it was read. */
  default void conflict() {}

  /** A batch has to wait, because another has reserved a key or is about to write it. */
  default void yielded() {}

  /** A refused batch is tried again in pieces. */
  default void batchSplit() {}

  /** The balancer itself has refused commands, because the quota of this prefix is full. */
  default void refusedForQuota(ByteString prefix, int commands) {}

  /** Counts the keyspace hits and misses of read-only commands. */
  default void lookedUp(int hits, int misses) {}

  /**
   * A command has been refused, because it exceeds a limit.
   *
   * @param command in lower case; {@code exec} for a MULTI
   * @param key the stored name of its first key; empty if it names none
   */
  default void limitExceeded(RedisLimit limit, String command, ByteString key, String error) {}

  /** An attempt of a large transaction has ended, after holding its locks for so long. */
  default void largeTransactionEnded(boolean succeeded, long nanos) {}
}
