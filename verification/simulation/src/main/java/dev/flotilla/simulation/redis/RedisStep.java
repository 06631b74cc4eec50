package dev.flotilla.simulation.redis;

import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An atomic operation of a simulated Redis client: a command, a MULTI or a script.
 *
 * @param lines the commands to send; the reply to the last one is the step's reply
 * @param effect applies the step to a sequential model of Redis, and returns an object whose string
 *     form is the expected reply
 * @param keys the keys that the step is certain to use, among other words
 * @param awaited what a blocking pop waits for, or null
 */
record RedisStep(
    Kind kind,
    List<String> lines,
    Function<RedisModel, @Nullable Object> effect,
    List<String> keys,
    @Nullable Wait awaited) {
  enum Kind {
    READ,
    WRITE
  }

  record Wait(String key, long timeoutNanos) {}

  /** Creates a step that uses all keys among its arguments. */
  RedisStep(Kind kind, List<String> lines, Function<RedisModel, @Nullable Object> effect) {
    this(
        kind,
        lines,
        effect,
        lines.stream().flatMap(line -> Stream.of(line.split(" ", -1))).toList(),
        null);
  }

  static RedisStep read(String line, Function<RedisModel, @Nullable Object> reply) {
    return new RedisStep(Kind.READ, List.of(line), reply);
  }

  static RedisStep write(String line, Function<RedisModel, @Nullable Object> effect) {
    return new RedisStep(Kind.WRITE, List.of(line), effect);
  }

  RedisStep using(Collection<String> usedKeys) {
    return new RedisStep(kind, lines, effect, List.copyOf(usedKeys), awaited);
  }

  RedisStep awaiting(String key, long timeoutNanos) {
    return new RedisStep(kind, lines, effect, keys, new Wait(key, timeoutNanos));
  }
}
