package dev.flotilla.balancer.http;

import dev.flotilla.text.Booleans;
import dev.flotilla.text.Durations;
import dev.flotilla.text.InvalidValueException;
import java.util.function.Supplier;

/**
 * Values of a request's parameters, headers and fields. Each method throws {@link HttpProblem} 400.
 */
public final class RequestValues {
  private RequestValues() {}

  /** 1 or more. */
  public static long ttlMillis(String text) {
    return read(
        "ttl", "a duration such as 500ms, 30s, 5m, 2h, 7d", () -> Durations.parseTtlMillis(text));
  }

  /** 1 or more. */
  public static long timeoutMillis(String name, String text) {
    return read(name, "a duration such as 500ms or 2s", () -> Durations.parseMillis(text));
  }

  static boolean flag(String name, String text) {
    return read(name, Booleans.FORM, () -> Booleans.parse(text));
  }

  private static <T> T read(String name, String form, Supplier<T> parser) {
    try {
      return parser.get();
    } catch (InvalidValueException e) {
      throw HttpProblem.badRequest(name + " must be " + form + ", " + e.found());
    }
  }
}
