package dev.flotilla.simulation.redis;

import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An atomic operation of a simulated Redis client: a command, a MULTI or a script.
 *
 * @param lines the commands to send; the reply to the last one is the step's reply
 * @param effect applies the step to a sequential model of Redis, and returns an object whose string
 *     form is the expected reply
 * @param keys the keys that a plain read accesses, or that any other step is certain to write
 */
record RedisStep(
    Kind kind,
    List<String> lines,
    Function<RedisModel, @Nullable Object> effect,
    List<String> keys) {

  enum Kind {
    /** A single command that only reads. */
    PLAIN_READ,
    /** A MULTI or a script that only reads. */
    READ,
    WRITE
  }

  /**
   * Returns whether this step must take effect after an earlier step of its pipeline. Only a plain
   * read may overtake an earlier step, and only if that step is neither a plain read nor a write of
   * the same keys.
   */
  boolean mustFollow(RedisStep earlier) {
    return kind != Kind.PLAIN_READ
        || earlier.kind == Kind.PLAIN_READ
        || !Collections.disjoint(keys, earlier.keys);
  }
}
