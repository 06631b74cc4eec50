package dev.flotilla.simulation.redis;

import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What must take effect at one instant: a command, a MULTI or a script.
 *
 * @param lines the reply to the last is the step's
 * @param effect changes the model, and returns what prints as the reply
 * @param keys those that a plain read looks at, or that any other step certainly writes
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

  /** A plain read may overtake the earlier steps of its pipeline, except writes of its keys. */
  boolean mustFollow(RedisStep earlier) {
    return kind != Kind.PLAIN_READ
        || earlier.kind == Kind.PLAIN_READ
        || !Collections.disjoint(keys, earlier.keys);
  }
}
