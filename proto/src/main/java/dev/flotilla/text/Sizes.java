package dev.flotilla.text;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes sizes. Every unit is binary, as in the JVM's options: {@code 512M}, {@code
 * 512MB}, {@code 512Mi} and {@code 512MiB} are the same.
 *
 * <p>The script {@code flotilla} reads {@code memory} before there is a JVM. It has the same
 * grammar, whose limits on digits keep its 64-bit arithmetic exact.
 */
public final class Sizes {
  public static final String FORM = "a size such as 4KiB, 16MiB or a number of bytes";

  private static final Pattern SIZE =
      Pattern.compile(
          "(?=\\.?\\d)(\\d{0,18})(?:\\.(\\d{1,6}))?\\s*(?:([kmgt])i?b?|b|bytes?)?",
          Pattern.CASE_INSENSITIVE);

  /** Each is 1024 times the one before. Release 0.3 reads no larger one. */
  private static final List<String> WRITTEN_UNITS = List.of("B", "KiB", "MiB", "GiB");

  private Sizes() {}

  /**
   * The number of bytes, zero or more. A fraction is rounded down to whole bytes.
   *
   * @throws InvalidValueException also for a size that overflows, or is rounded to zero
   */
  public static long parse(String text) {
    Matcher size = SIZE.matcher(InvalidValueException.stripped(FORM, text));
    if (!size.matches()) {
      throw new InvalidValueException(FORM, text, "");
    }
    String prefix = size.group(3);
    int shift = prefix == null ? 0 : 10 * (1 + "kmgt".indexOf(prefix.toLowerCase(Locale.ROOT)));
    long whole = Long.parseLong("0" + size.group(1));
    if (whole > Long.MAX_VALUE >> shift) {
      throw new InvalidValueException(FORM, text, "that is too large");
    }
    String fraction = size.group(2);
    if (fraction == null) {
      return whole << shift;
    }
    long millionths = Long.parseLong((fraction + "00000").substring(0, 6));
    long bytes = (whole << shift) + (millionths << shift) / 1_000_000;
    // Without a unit, 1.000 may mean a thousand.
    if (shift == 0 || (bytes == 0 && millionths > 0)) {
      throw new InvalidValueException(FORM, text, "bytes have no fractions");
    }
    return bytes;
  }

  /** A text that {@link #parse} reads back, in the largest unit without a fraction. */
  public static String format(long bytes) {
    int unit = Math.min(Long.numberOfTrailingZeros(bytes) / 10, WRITTEN_UNITS.size() - 1);
    return bytes <= 0 || unit == 0
        ? Long.toString(bytes)
        : (bytes >> (10 * unit)) + WRITTEN_UNITS.get(unit);
  }
}
