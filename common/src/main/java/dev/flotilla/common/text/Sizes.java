package dev.flotilla.common.text;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats sizes in bytes. Every unit is binary, as in the JVM's options: {@code 512M},
 * {@code 512MB}, {@code 512Mi} and {@code 512MiB} are the same.
 *
 * <p>The {@code flotilla} shell script parses the {@code memory} setting with the same grammar
 * before the JVM starts. The limits on the number of digits keep the script's 64-bit arithmetic
 * exact.
 */
public final class Sizes {
  public static final String EXPECTED_FORMAT = "a size such as 4KiB, 16MiB or a number of bytes";

  private static final Pattern SIZE =
      Pattern.compile(
          "(?=\\.?\\d)(\\d{0,18})(?:\\.(\\d{1,6}))?\\s*(?:([kmgt])i?b?|b|bytes?)?",
          Pattern.CASE_INSENSITIVE);

  /** The units used for formatting, in powers of 1024. */
  private static final List<String> WRITTEN_UNITS = List.of("B", "KiB", "MiB", "GiB");

  private Sizes() {}

  /**
   * Parses a non-negative size, rounded down to whole bytes.
   *
   * @throws InvalidValueException if the text is malformed, overflows, or would be rounded to zero
   */
  public static long parse(String text) {
    Matcher size = SIZE.matcher(InvalidValueException.stripAndCheckLength(EXPECTED_FORMAT, text));
    if (!size.matches()) {
      throw new InvalidValueException(EXPECTED_FORMAT, text, "");
    }
    String prefix = size.group(3);
    int shift = prefix == null ? 0 : 10 * (1 + "kmgt".indexOf(prefix.toLowerCase(Locale.ROOT)));
    long whole = Long.parseLong("0" + size.group(1));
    if (whole > Long.MAX_VALUE >> shift) {
      throw new InvalidValueException(EXPECTED_FORMAT, text, "that is too large");
    }
    String fraction = size.group(2);
    if (fraction == null) {
      return whole << shift;
    }
    long millionths = Long.parseLong((fraction + "00000").substring(0, 6));
    long bytes = (whole << shift) + (millionths << shift) / 1_000_000;
    // A fraction needs a unit, because 1.000 means a thousand in some locales.
    if (shift == 0 || (bytes == 0 && millionths > 0)) {
      throw new InvalidValueException(EXPECTED_FORMAT, text, "bytes have no fractions");
    }
    return bytes;
  }

  /** Formats a size for {@link #parse}, in the largest unit that needs no fraction. */
  public static String format(long bytes) {
    int unit = Math.min(Long.numberOfTrailingZeros(bytes) / 10, WRITTEN_UNITS.size() - 1);
    return bytes <= 0 || unit == 0
        ? Long.toString(bytes)
        : (bytes >> (10 * unit)) + WRITTEN_UNITS.get(unit);
  }
}
