package dev.flotilla.redis.syntax;

import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import org.jspecify.annotations.Nullable;

/**
 * An emulation of the x86 80-bit extended-precision float, in which Redis computes INCRBYFLOAT and
 * HINCRBYFLOAT. With doubles, 0.1 and 0.2 would not add up to 0.3; with decimals, large sums would
 * differ from Redis's.
 */
public final class LongDouble {
  /** The value of a key or field that does not exist. */
  public static final LongDouble ZERO = new LongDouble(BigInteger.ZERO, 0);

  private static final int MANTISSA_BITS = 64;
  private static final int MIN_EXPONENT = -16_445;
  private static final int MAX_EXPONENT = 16_384;
  private static final int DECIMALS = 17;

  /** Infinity. Its sign is not tracked, because an infinite result is never stored. */
  private static final LongDouble INFINITE = new LongDouble(BigInteger.ONE, MAX_EXPONENT);

  private final BigInteger mantissa;
  private final int exponent;

  private LongDouble(BigInteger mantissa, int exponent) {
    this.mantissa = mantissa;
    this.exponent = exponent;
  }

  /**
   * Parses a number, which may be infinite. Returns null for invalid text, including "nan" and
   * spaces, and on overflow or underflow.
   */
  public static @Nullable LongDouble parse(ByteString text) {
    FloatLiteral literal = FloatLiteral.parse(text);
    if (literal == null) {
      return null;
    }
    if (literal.infinite()) {
      return INFINITE;
    }
    if (literal.isZero()) {
      return ZERO;
    }
    int power = literal.exponent();
    if (Math.abs(power) > (literal.hex() ? 40_000 : 11_000)) {
      return null;
    }
    BigInteger digits = literal.negative() ? literal.mantissa().negate() : literal.mantissa();
    LongDouble value;
    if (literal.hex()) {
      value = round(digits, power);
    } else if (power >= 0) {
      value = round(digits.multiply(BigInteger.TEN.pow(power)), 0);
    } else {
      value = quotient(digits, BigInteger.TEN.pow(-power));
    }
    return value.isInfinite() || value.mantissa.signum() == 0 ? null : value;
  }

  private static LongDouble quotient(BigInteger dividend, BigInteger divisor) {
    int shift = divisor.bitLength() + MANTISSA_BITS + 2;
    BigInteger[] result = dividend.shiftLeft(shift).divideAndRemainder(divisor);
    // A sticky bit for a nonzero remainder keeps rounding from mistaking the result for a tie.
    BigInteger stickyBit = BigInteger.valueOf(result[1].signum());
    return round(result[0].shiftLeft(1).add(stickyBit), -shift - 1);
  }

  /** Rounds {@code exact * 2^power} to the nearest representable value, with ties to even. */
  private static LongDouble round(BigInteger exact, int power) {
    if (exact.signum() == 0) {
      return ZERO;
    }
    BigInteger kept = exact.abs();
    int droppedBits = Math.max(0, Math.max(kept.bitLength() - MANTISSA_BITS, MIN_EXPONENT - power));
    if (droppedBits > 0) {
      boolean up =
          kept.testBit(droppedBits - 1)
              && (kept.testBit(droppedBits) || kept.getLowestSetBit() < droppedBits - 1);
      kept = kept.shiftRight(droppedBits).add(up ? BigInteger.ONE : BigInteger.ZERO);
    }
    if (kept.bitLength() + power + droppedBits > MAX_EXPONENT) {
      return INFINITE;
    }
    return new LongDouble(exact.signum() < 0 ? kept.negate() : kept, power + droppedBits);
  }

  /** Returns whether this number is infinite, as every sum with an infinite operand is. */
  public boolean isInfinite() {
    return exponent == MAX_EXPONENT;
  }

  /** Returns the sum, rounded to the nearest representable value. */
  public LongDouble plus(LongDouble other) {
    if (isInfinite() || other.isInfinite()) {
      return INFINITE;
    }
    int power = Math.min(exponent, other.exponent);
    return round(
        mantissa.shiftLeft(exponent - power).add(other.mantissa.shiftLeft(other.exponent - power)),
        power);
  }

  /** Formats this finite number as Redis stores it: up to 17 decimal places, and no exponent. */
  public ByteString format() {
    BigDecimal value =
        exponent >= 0
            ? new BigDecimal(mantissa.shiftLeft(exponent))
            : new BigDecimal(mantissa)
                .divide(
                    new BigDecimal(BigInteger.ONE.shiftLeft(-exponent)),
                    DECIMALS,
                    RoundingMode.HALF_EVEN)
                .stripTrailingZeros();
    return ByteString.copyFromUtf8(value.toPlainString());
  }
}
