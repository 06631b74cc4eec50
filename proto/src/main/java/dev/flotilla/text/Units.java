package dev.flotilla.text;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats durations and sizes, as in 50ms and 16MiB. */
public final class Units {
  private Units() {}

  public static final String DURATION_FORM = "a duration such as 50ms, 2s or 1m";
  public static final String BYTES_FORM = "a size such as 4KiB, 16MiB or a number of bytes";

  private static final Pattern DURATION = Pattern.compile("(\\d{1,12})\\s*(us|ms|s|m|h)");
  private static final Pattern BYTES = Pattern.compile("(\\d{1,15})\\s*(B|KiB|MiB|GiB)?");

  /** Each is 1024 times the one before. */
  private static final List<String> BYTE_UNITS = List.of("B", "KiB", "MiB", "GiB");

  public static Optional<Duration> parseDuration(String text) {
    Matcher matcher = DURATION.matcher(text.strip());
    if (!matcher.matches()) {
      return Optional.empty();
    }
    long amount = Long.parseLong(matcher.group(1));
    return Optional.of(
        switch (matcher.group(2)) {
          case "us" -> Duration.ofNanos(amount * 1_000);
          case "ms" -> Duration.ofMillis(amount);
          case "s" -> Duration.ofSeconds(amount);
          case "m" -> Duration.ofMinutes(amount);
          default -> Duration.ofHours(amount);
        });
  }

  public static Optional<Long> parseBytes(String text) {
    Matcher matcher = BYTES.matcher(text.strip());
    if (!matcher.matches()) {
      return Optional.empty();
    }
    long amount = Long.parseLong(matcher.group(1));
    int shift = matcher.group(2) == null ? 0 : 10 * BYTE_UNITS.indexOf(matcher.group(2));
    return amount > Long.MAX_VALUE >> shift ? Optional.empty() : Optional.of(amount << shift);
  }

  /** A text that {@link #parseDuration} reads back, in whole microseconds. */
  public static String formatDuration(Duration duration) {
    long micros = duration.toNanos() / 1_000;
    if (micros % 1_000 != 0) {
      return micros + "us";
    }
    long millis = micros / 1_000;
    return millis % 1_000 != 0 || millis == 0 ? millis + "ms" : millis / 1_000 + "s";
  }

  /** A text that {@link #parseBytes} reads back, in the largest unit without a fraction. */
  public static String formatBytes(long bytes) {
    int unit = Math.min(Long.numberOfTrailingZeros(bytes) / 10, BYTE_UNITS.size() - 1);
    return bytes <= 0 || unit == 0
        ? Long.toString(bytes)
        : (bytes >> (10 * unit)) + BYTE_UNITS.get(unit);
  }
}
