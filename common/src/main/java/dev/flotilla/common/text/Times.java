package dev.flotilla.common.text;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses points in time: a date and time with its offset, {@code @} followed by seconds since 1970,
 * or a duration before now. A time zone is never assumed, because the result could be hours off.
 */
public final class Times {
  public static final String EXPECTED_FORMAT =
      "a time with its zone, such as 2026-03-01T14:04:00Z, 2026-03-01 15:04 +0100, @1772373840 or -5m";

  /**
   * Matches a date and time. A zone name may follow the offset, as Go prints it. A name such as IST
   * is not accepted without an offset, because it is ambiguous.
   */
  private static final Pattern DATE_AND_TIME =
      Pattern.compile(
          "([+-]?[\\d-]+)(?:T| +)([\\d:.,]+) *(?:Z|UTC|GMT|([+-][\\d:]+)(?: +[A-Z]{1,5})?)",
          Pattern.CASE_INSENSITIVE);

  private static final Pattern EPOCH = Pattern.compile("@(\\d+)(\\.\\d{1,9})?");
  private static final Pattern AGO = Pattern.compile("-(.+)|(.+) ago", Pattern.CASE_INSENSITIVE);

  /**
   * The maximum digits of epoch seconds, which suffices until the year 5138. Epoch milliseconds
   * have had more digits since 1973, and are thus detected.
   */
  private static final int MAX_EPOCH_DIGITS = 11;

  private Times() {}

  /**
   * Parses a time, rounded down to milliseconds, or throws {@link InvalidValueException}. A time
   * such as {@code -5m} or {@code 5 minutes ago} is relative to {@code now}.
   */
  public static Instant parse(String text, Instant now) {
    try {
      return Instant.ofEpochMilli(
          read(InvalidValueException.stripAndCheckLength(EXPECTED_FORMAT, text), now)
              .toEpochMilli());
    } catch (DateTimeException | ArithmeticException e) {
      throw new InvalidValueException(EXPECTED_FORMAT, text, "there is no such time");
    }
  }

  private static Instant read(String text, Instant now) {
    Matcher date = DATE_AND_TIME.matcher(text);
    if (date.matches()) {
      String offset = date.group(3);
      return LocalDateTime.parse(date.group(1) + "T" + date.group(2).replace(',', '.'))
          .toInstant(offset == null ? ZoneOffset.UTC : ZoneOffset.of(offset));
    }
    Matcher epoch = EPOCH.matcher(text);
    if (epoch.matches()) {
      if (epoch.group(1).length() > MAX_EPOCH_DIGITS) {
        throw new InvalidValueException(EXPECTED_FORMAT, text, "@ takes seconds, not milliseconds");
      }
      String fraction = epoch.group(2);
      return Instant.ofEpochSecond(
          Long.parseLong(epoch.group(1)),
          fraction == null ? 0 : new BigDecimal(fraction).movePointRight(9).longValue());
    }
    Matcher ago = AGO.matcher(text);
    if (!ago.matches()) {
      throw new InvalidValueException(EXPECTED_FORMAT, text, "");
    }
    try {
      return now.minus(Durations.parse(ago.group(ago.group(1) == null ? 2 : 1)));
    } catch (InvalidValueException e) {
      throw new InvalidValueException(EXPECTED_FORMAT, text, e.reason());
    }
  }
}
