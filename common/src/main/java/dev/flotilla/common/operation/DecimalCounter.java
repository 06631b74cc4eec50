package dev.flotilla.common.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Add;
import java.util.OptionalLong;

/**
 * Parses, formats and adds counter values, which are signed 64-bit integers stored as decimal text.
 * All replicas must apply the same rules, so any change needs a new feature level.
 */
public final class DecimalCounter {
  /** The length of the longest value, {@link Long#MIN_VALUE}. */
  public static final int MAX_BYTES = 20;

  private static final int MAX_DIGITS = 19;

  private DecimalCounter() {}

  public static ByteString toBytes(long number) {
    return ByteString.copyFromUtf8(Long.toString(number));
  }

  /**
   * Parses an optional minus sign followed by digits, without spaces, plus sign or line ending.
   * Returns empty if the value is anything else or is out of range.
   */
  public static OptionalLong parse(ByteString value) {
    boolean negative = !value.isEmpty() && value.byteAt(0) == '-';
    int from = negative ? 1 : 0;
    int digits = value.size() - from;
    if (digits < 1 || digits > MAX_DIGITS) {
      return OptionalLong.empty();
    }
    // Accumulates a negative number, because Long.MIN_VALUE has no positive counterpart.
    long number = 0;
    for (int i = from; i < value.size(); i++) {
      int digit = value.byteAt(i) - '0';
      if (digit < 0 || digit > 9 || number < (Long.MIN_VALUE + digit) / 10) {
        return OptionalLong.empty();
      }
      number = number * 10 - digit;
    }
    if (!negative && number == Long.MIN_VALUE) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(negative ? number : -number);
  }

  /** Returns the sum, or empty if it overflows 64 bits or violates the operation's bounds. */
  public static OptionalLong sum(long before, Add add) {
    long sum = before + add.getDelta();
    boolean overflow = ((before ^ sum) & (add.getDelta() ^ sum)) < 0;
    return overflow || (add.hasMin() && sum < add.getMin()) || (add.hasMax() && sum > add.getMax())
        ? OptionalLong.empty()
        : OptionalLong.of(sum);
  }
}
