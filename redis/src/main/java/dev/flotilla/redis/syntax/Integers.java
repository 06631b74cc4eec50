package dev.flotilla.redis.syntax;

import com.google.protobuf.ByteString;
import java.util.OptionalLong;

/**
 * Parses and formats integers as Redis does: signed 64-bit decimals without a plus sign, spaces or
 * leading zeros.
 */
public final class Integers {
  private static final int MAX_LENGTH = 20;

  private Integers() {}

  /** Parses an integer, or returns empty unless {@link #format} would produce this very text. */
  public static OptionalLong parse(ByteString text) {
    int length = text.size();
    if (length == 0 || length > MAX_LENGTH) {
      return OptionalLong.empty();
    }
    boolean negative = text.byteAt(0) == '-';
    int start = negative ? 1 : 0;
    if (start == length || (text.byteAt(start) == '0' && length > 1)) {
      return OptionalLong.empty();
    }
    // Accumulate negatively, because Long.MIN_VALUE has no positive counterpart.
    long sum = 0;
    for (int i = start; i < length; i++) {
      int digit = text.byteAt(i) - '0';
      if (digit < 0 || digit > 9 || sum < (Long.MIN_VALUE + digit) / 10) {
        return OptionalLong.empty();
      }
      sum = sum * 10 - digit;
    }
    if (negative) {
      return OptionalLong.of(sum);
    }
    return sum == Long.MIN_VALUE ? OptionalLong.empty() : OptionalLong.of(-sum);
  }

  public static ByteString format(long value) {
    return ByteString.copyFromUtf8(Long.toString(value));
  }
}
