package dev.flotilla.redis.resp;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.stream.IntStream;

/**
 * Finds the decimal digits of a double with Loitsch's algorithm Grisu2, as Redis does. They always
 * parse back to the same double, but are not always the shortest or the closest ones, which Java
 * would print. Scripts use such texts as members and keys, so the digits must be Redis's.
 */
final class Grisu {
  private static final int FRACTION_BITS = 52;
  private static final int SUBNORMAL_EXPONENT = -1074;

  /**
   * The most fractional bits of a scaled number, so that multiplying them by ten cannot overflow.
   */
  private static final int MAX_SCALED_FRACTION_BITS = 60;

  /** A power of ten, as an unsigned significand of 64 bits and a binary exponent. */
  private record Power(int decimalExponent, long significand, int binaryExponent) {
    static Power of(int exponent) {
      BigInteger power = BigInteger.TEN.pow(Math.abs(exponent));
      int binary = exponent < 0 ? -power.bitLength() - 63 : power.bitLength() - 64;
      BigInteger doubled =
          exponent < 0
              ? BigInteger.ONE.shiftLeft(1 - binary).divide(power)
              : power.shiftLeft(1 - binary);
      return new Power(exponent, doubled.add(BigInteger.ONE).shiftRight(1).longValue(), binary);
    }

    /** Returns the rounded upper half of the product. */
    long times(long value) {
      return Math.unsignedMultiplyHigh(value, significand) + ((value * significand) >>> 63);
    }
  }

  private static final Power[] POWERS =
      IntStream.iterate(-348, exponent -> exponent <= 340, exponent -> exponent + 8)
          .mapToObj(Power::of)
          .toArray(Power[]::new);

  private Grisu() {}

  /** Returns the digits of a positive, finite number. */
  static BigDecimal digitsOf(double value) {
    int exponent = Math.max(Math.getExponent(value) - FRACTION_BITS, SUBNORMAL_EXPONENT);
    long significand = (long) Math.scalb(value, -exponent);
    int shift = Long.numberOfLeadingZeros(significand);
    long middle = significand << shift;
    long halfGap = 1L << (shift - 1);
    long lowerHalfGap = significand == 1L << FRACTION_BITS ? halfGap / 2 : halfGap;

    int index = 0;
    while (shift - exponent - POWERS[index].binaryExponent - 64 > MAX_SCALED_FRACTION_BITS) {
      index++;
    }
    Power power = POWERS[index];
    // Each product may be off by one, so the interval of acceptable numbers shrinks by that.
    long high = power.times(middle + halfGap) - 1;
    long low = power.times(middle - lowerHalfGap) + 1;
    int fractionBits = shift - exponent - power.binaryExponent - 64;
    return shorten(high, high - low, high - power.times(middle), fractionBits)
        .scaleByPowerOfTen(-power.decimalExponent);
  }

  /**
   * Takes digits of the fixed-point number {@code high} until the rest is within {@code width}. The
   * exact value is {@code distance} below {@code high}. All three are unsigned.
   */
  private static BigDecimal shorten(long high, long width, long distance, int fractionBits) {
    long one = 1L << fractionBits;
    long digits = high >>> fractionBits;
    long fraction = high & (one - 1);
    long divisor = 1_000_000_000;
    for (int scale = -9; scale <= 0; scale++, divisor /= 10) {
      long rest = ((digits % divisor) << fractionBits) + fraction;
      if (!isBelow(width, rest)) {
        return BigDecimal.valueOf(
            approach(digits / divisor, divisor << fractionBits, rest, width, distance), scale);
      }
    }
    int scale = 0;
    long factor = 1;
    do {
      scale++;
      factor *= 10;
      digits = 10 * digits + ((10 * fraction) >>> fractionBits);
      fraction = (10 * fraction) & (one - 1);
    } while (!isBelow(fraction, width * factor));
    return BigDecimal.valueOf(
        approach(digits, one, fraction, width * factor, distance * factor), scale);
  }

  /** Lowers the last digit, which is worth {@code unit}, while that gets closer to the value. */
  private static long approach(long digits, long unit, long rest, long width, long distance) {
    long closest = digits;
    for (long below = rest;
        isBelow(below, distance)
            && !isBelow(width - below, unit)
            && (isBelow(below + unit, distance)
                || isBelow(below + unit - distance, distance - below));
        below += unit) {
      closest--;
    }
    return closest;
  }

  private static boolean isBelow(long one, long other) {
    return Long.compareUnsigned(one, other) < 0;
  }
}
