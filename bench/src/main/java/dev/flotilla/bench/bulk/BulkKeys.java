package dev.flotilla.bench.bulk;

import java.util.SplittableRandom;

/**
 * Numbered keys whose values follow from their numbers, so that a read can be checked in full
 * without storing anything. The values are random letters and digits, and no two share a part.
 */
public record BulkKeys(int valueBytes) {
  /** The same as that of the other load generators, which read and overwrite these keys. */
  static final String PREFIX = "bench-";

  private static final String ALPHABET =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz-_";
  private static final int DIGITS = 7;
  private static final int CHARACTERS_PER_DRAW = 10;

  public String key(int number) {
    String digits = Integer.toString(number);
    return PREFIX + "0".repeat(Math.max(0, DIGITS - digits.length())) + digits;
  }

  /** The number of a key; -1 for any other text. */
  int number(String key) {
    try {
      int number = key.startsWith(PREFIX) ? Integer.parseInt(key.substring(PREFIX.length())) : -1;
      return number >= 0 && key(number).equals(key) ? number : -1;
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  public String value(int number) {
    SplittableRandom random = new SplittableRandom(number);
    char[] value = new char[valueBytes];
    long bits = 0;
    for (int i = 0; i < valueBytes; i++, bits >>>= 6) {
      if (i % CHARACTERS_PER_DRAW == 0) {
        bits = random.nextLong();
      }
      value[i] = ALPHABET.charAt((int) (bits & 63));
    }
    return new String(value);
  }

  /** A key with the value of any number, as a line for {@code flotilla import}. */
  public String importLine(String key, int number) {
    return "{\"key\":\"" + key + "\",\"value\":\"" + value(number) + "\"}\n";
  }

  /** The bytes of the first keys and their values. */
  public long bytes(int keys) {
    return (long) keys * (PREFIX.length() + DIGITS + valueBytes);
  }
}
