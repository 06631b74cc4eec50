package dev.flotilla.common.text;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats durations: numbers with units in descending order, such as {@code 1h30m},
 * {@code 1.5h} and {@code 90 seconds}, or ISO 8601's {@code PT30S}. A day has 24 hours.
 */
public final class Durations {
  public static final String EXPECTED_FORMAT = "a duration such as 50ms, 2s or 1m";

  private static final long MICROSECOND = 1_000;
  private static final long MILLISECOND = 1_000 * MICROSECOND;
  private static final long SECOND = 1_000 * MILLISECOND;
  private static final long MINUTE = 60 * SECOND;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;

  private static final Duration ONE_MILLISECOND = Duration.ofMillis(1);

  /** The most milliseconds that are exact as a JSON number. Adding them cannot overflow a time. */
  private static final Duration MAX_MILLIS = Duration.ofMillis(1L << 53);

  public static final int MAX_TTL_DAYS = 36_600;

  private static final BigInteger MAX_NANOS =
      BigInteger.valueOf(Long.MAX_VALUE).multiply(BigInteger.valueOf(MILLISECOND));

  private static final String NUMBER = "\\d+(?:\\.\\d+)?|\\.\\d+";
  private static final Pattern BARE_NUMBER = Pattern.compile("[1-9]\\d{0,17}(\\.\\d{1,9})?");
  private static final Pattern PART = Pattern.compile("(" + NUMBER + ")\\s*(\\p{L}+)\\s*");

  /** Matches an ISO 8601 duration, and captures the parts before and after the T. */
  private static final Pattern ISO =
      Pattern.compile("P((?:[\\d.]+[YMWD])*)(?:T((?:[\\d.]+[HMS])+))?", Pattern.CASE_INSENSITIVE);

  private Durations() {}

  /**
   * Parses a non-negative duration, rounded down to microseconds.
   *
   * @throws InvalidValueException if the text is malformed or ambiguous, overflows, or rounds to 0
   */
  public static Duration parse(String text) {
    String parts = normalizeIso(InvalidValueException.stripAndCheckLength(EXPECTED_FORMAT, text));
    Matcher part = PART.matcher(parts);
    BigDecimal nanos = BigDecimal.ZERO;
    long previousUnit = Long.MAX_VALUE;
    int at = 0;
    do {
      if (!part.region(at, parts.length()).lookingAt()) {
        throw invalid(text, parts.substring(at).matches(NUMBER) ? "a number needs a unit" : "");
      }
      long unit = unitNanos(part.group(2), text);
      if (unit >= previousUnit) {
        throw invalid(text, "each unit must be smaller than the one before it");
      }
      nanos = nanos.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit)));
      previousUnit = unit;
      at = part.end();
    } while (at < parts.length());
    return of(nanos, text);
  }

  /** Parses a duration from {@code min} to {@code max}, or throws {@link InvalidValueException}. */
  public static Duration parse(String text, Duration min, Duration max) {
    Duration duration = parse(text);
    if (duration.compareTo(min) < 0) {
      throw invalid(text, "the least is " + formatShort(min));
    }
    if (duration.compareTo(max) > 0) {
      throw invalid(text, "the most is " + formatShort(max));
    }
    return duration;
  }

  /**
   * Parses a duration such as a timeout into whole milliseconds, or throws {@link
   * InvalidValueException}. Zero is rejected, because it would mean "none".
   */
  public static long parseMillis(String text) {
    return parse(text, ONE_MILLISECOND, MAX_MILLIS).toMillis();
  }

  /**
   * Like {@link #parseMillis}, but the error message states {@link #MAX_TTL_DAYS}. A value between
   * that and {@link #MAX_MILLIS} is accepted here, and rejected when the write is applied, so that
   * it fails only one operation of a batch request.
   */
  public static long parseTtlMillis(String text) {
    if (BARE_NUMBER.matcher(text).matches()) {
      throw invalid(text, "a number needs a unit, as in \"" + text + "s\" for seconds");
    }
    if (parse(text).compareTo(MAX_MILLIS) > 0) {
      throw invalid(text, "the most is " + MAX_TTL_DAYS + "d, about 100 years");
    }
    return parseMillis(text);
  }

  /**
   * Rewrites an ISO 8601 duration as numbers with units. Letter case preserves the meaning of M,
   * which is months before the T and minutes after it.
   */
  private static String normalizeIso(String value) {
    Matcher iso = ISO.matcher(value);
    if (!iso.matches()) {
      return value;
    }
    String time = iso.group(2);
    return iso.group(1).toUpperCase(Locale.ROOT)
        + (time == null ? "" : time.toLowerCase(Locale.ROOT));
  }

  /** Returns the length of a unit in nanoseconds. */
  private static long unitNanos(String name, String text) {
    if (name.equals("M")) {
      throw invalid(text, "M may mean months, so write min for minutes, or a number of days");
    }
    return switch (name.toLowerCase(Locale.ROOT)) {
      case "ns", "nanosecond", "nanoseconds" -> 1;
      case "us", "\u00b5s", "\u03bcs", "microsecond", "microseconds" -> MICROSECOND;
      case "ms", "msec", "millis", "millisecond", "milliseconds" -> MILLISECOND;
      case "s", "sec", "secs", "second", "seconds" -> SECOND;
      case "m", "min", "mins", "minute", "minutes" -> MINUTE;
      case "h", "hr", "hrs", "hour", "hours" -> HOUR;
      case "d", "day", "days" -> DAY;
      case "w", "week", "weeks" -> 7 * DAY;
      case "mo", "month", "months", "y", "yr", "year", "years" ->
          throw invalid(text, "months and years differ in length, so write days, as in 30d");
      default -> throw invalid(text, "the units are us, ms, s, m, h, d and w");
    };
  }

  private static Duration of(BigDecimal nanos, String text) {
    BigInteger whole = nanos.toBigInteger();
    if (whole.compareTo(MAX_NANOS) > 0) {
      throw invalid(text, "that is too long");
    }
    BigInteger[] seconds = whole.divideAndRemainder(BigInteger.valueOf(SECOND));
    Duration duration =
        Duration.ofSeconds(
            seconds[0].longValue(), seconds[1].longValue() / MICROSECOND * MICROSECOND);
    if (duration.isZero() && nanos.signum() > 0) {
      throw invalid(text, "that would be rounded to zero");
    }
    return duration;
  }

  private static InvalidValueException invalid(String text, String reason) {
    return new InvalidValueException(EXPECTED_FORMAT, text, reason);
  }

  /** Formats a duration in s, ms or us, the units that older Flotilla releases can parse too. */
  public static String format(Duration duration) {
    if (duration.getNano() % MILLISECOND >= MICROSECOND) {
      return duration.dividedBy(Duration.ofNanos(MICROSECOND)) + "us";
    }
    long millis = duration.toMillis();
    return millis % 1_000 != 0 || millis == 0 ? millis + "ms" : millis / 1_000 + "s";
  }

  /** Like {@link #format}, but in h or m where that needs no fraction. */
  public static String formatShort(Duration duration) {
    if (duration.isZero() || duration.getNano() != 0 || duration.toSecondsPart() != 0) {
      return format(duration);
    }
    return duration.toMinutesPart() == 0 ? duration.toHours() + "h" : duration.toMinutes() + "m";
  }
}
