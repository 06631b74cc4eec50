package dev.flotilla.balancer.http;

import dev.flotilla.common.text.Booleans;
import dev.flotilla.common.text.Durations;
import dev.flotilla.common.text.InvalidValueException;
import java.util.function.Supplier;

/**
 * Parses the values of a request's parameters, headers and fields. Each method throws an {@link
 * HttpProblem} with status 400 for an invalid value.
 */
public final class RequestValues {
  private RequestValues() {}

  /** Parses a TTL such as {@code 30s}. The result is at least 1. */
  public static long ttlMillis(String text) {
    return read(
        "ttl", "a duration such as 500ms, 30s, 5m, 2h, 7d", () -> Durations.parseTtlMillis(text));
  }

  /** Parses a timeout such as {@code 500ms}. The result is at least 1. */
  public static long timeoutMillis(String name, String text) {
    return read(name, "a duration such as 500ms or 2s", () -> Durations.parseMillis(text));
  }

  static boolean flag(String name, String text) {
    return read(name, Booleans.EXPECTED_FORMAT, () -> Booleans.parse(text));
  }

  private static <T> T read(String name, String expectedFormat, Supplier<T> parser) {
    try {
      return parser.get();
    } catch (InvalidValueException e) {
      throw HttpProblem.badRequest(
          name + " must be " + expectedFormat + ", " + e.inputDescription());
    }
  }
}
