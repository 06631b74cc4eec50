package dev.flotilla.balancer.calls;

import dev.flotilla.balancer.http.HttpProblem;
import java.util.OptionalLong;

/** Parses durations such as {@code 30s}: a whole number and one of ms, s, m, h, d. */
public final class Durations {
  private static final int MAX_DIGITS = 15;
  private static final long MAX_MILLIS = 1L << 53;

  private Durations() {}

  /**
   * @throws HttpProblem 400
   */
  public static long ttlMillis(String text) {
    return parseMillis(text)
        .orElseThrow(
            () -> HttpProblem.badRequest("ttl must be a duration such as 500ms, 30s, 5m, 2h, 7d"));
  }

  /** Milliseconds, 1 or more. Empty when the text is not a duration or out of range. */
  public static OptionalLong parseMillis(String text) {
    int digits = 0;
    while (digits < text.length() && text.charAt(digits) >= '0' && text.charAt(digits) <= '9') {
      digits++;
    }
    if (digits == 0 || digits > MAX_DIGITS) {
      return OptionalLong.empty();
    }
    long unit =
        switch (text.substring(digits)) {
          case "ms" -> 1L;
          case "s" -> 1_000L;
          case "m" -> 60_000L;
          case "h" -> 3_600_000L;
          case "d" -> 86_400_000L;
          default -> 0L;
        };
    long count = Long.parseLong(text, 0, digits, 10);
    if (unit == 0 || count == 0 || count > MAX_MILLIS / unit) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(count * unit);
  }
}
