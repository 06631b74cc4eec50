package dev.flotilla.redis.runtime;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.RedisLimit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A metrics listener for Redis commands. Methods are called on any thread, and must be fast. */
public interface EngineEvents {
  EngineEvents NONE = new EngineEvents() {};

  /** Called when a batch has replied to its commands, after being executed {@code runs} times. */
  default void batchEnded(int commands, int runs) {}

  /** Called when a batch restarts because a key has changed since it was read. */
  default void conflict() {}

  /** Called when a batch waits for another that has reserved a key or is about to write it. */
  default void batchYielded() {}

  /** Called when a group has rejected a batch, which is then split for a retry. */
  default void batchSplit() {}

  /** Called when the balancer itself rejects commands because this prefix's quota is full. */
  default void refusedForQuota(ByteString prefix, int commands) {}

  /** Counts the keyspace hits and misses of read-only commands. */
  default void recordLookups(int hits, int misses) {}

  /**
   * Called when a command is rejected for exceeding a limit.
   *
   * @param command the command's name in lower case, or {@code exec} for a MULTI
   * @param key the command's first key with its database prefix, or empty if it has none
   */
  default void limitExceeded(RedisLimit limit, String command, ByteString key, String error) {}

  /** Called when a large transaction's attempt ends, after holding its locks for {@code nanos}. */
  default void largeTransactionEnded(boolean succeeded, long nanos) {}

  /** Returns the line of MONITOR for a script's command, or null if no client monitors. */
  default @Nullable String monitorLine(int database, List<ByteString> arguments) {
    return null;
  }

  /** Returns whether the lines of {@code redis.log} with this level are written. */
  default boolean logsScriptsAt(int level) {
    return false;
  }

  /** Called when a job ends whose last run has output. */
  default void scriptsEnded(ScriptOutput output) {}
}
