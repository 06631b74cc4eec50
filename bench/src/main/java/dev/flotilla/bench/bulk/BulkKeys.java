package dev.flotilla.bench.bulk;

import java.util.SplittableRandom;

/**
 * Generates numbered keys whose values are derived from their numbers, so that reads can be
 * verified without storing the expected values. Each value is an independent pseudo-random string
 * in the base64url alphabet.
 */
public record BulkKeys(int valueBytes) {
  /**
   * The key prefix. The other load generators use the same prefix, so that they read and overwrite
   * these keys.
   */
  static final String PREFIX = "bench-";

  private static final String ALPHABET =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz-_";
  private static final int DIGITS = 7;
  private static final int CHARACTERS_PER_RANDOM_LONG = 10;

  public String key(int number) {
    String digits = Integer.toString(number);
    return PREFIX + "0".repeat(Math.max(0, DIGITS - digits.length())) + digits;
  }

  /** Returns the number of a key, or -1 if this class did not generate the key. */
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
      if (i % CHARACTERS_PER_RANDOM_LONG == 0) {
        bits = random.nextLong();
      }
      value[i] = ALPHABET.charAt((int) (bits & 63));
    }
    return new String(value);
  }

  /**
   * Returns a line for {@code flotilla import} that sets the key to the value generated for {@code
   * number}.
   */
  public String importLine(String key, int number) {
    return "{\"key\":\"" + key + "\",\"value\":\"" + value(number) + "\"}\n";
  }

  /** Returns the total size of the given number of keys and their values. */
  public long bytes(int keys) {
    return (long) keys * (PREFIX.length() + DIGITS + valueBytes);
  }
}
