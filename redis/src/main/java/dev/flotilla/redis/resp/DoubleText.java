package dev.flotilla.redis.resp;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/** Writes doubles in the forms of Redis's replies. */
public final class DoubleText {
  private static final int DIGITS = 17;
  private static final MathContext PRECISION = new MathContext(DIGITS, RoundingMode.HALF_EVEN);

  // Redis 7.2 needs no exponent for an integer, for decimals, and for trailing zeros up to these.
  private static final double MAX_INTEGER = 0x1p62;
  private static final int MAX_DECIMALS = 6;
  private static final int MAX_ZEROS = 7;

  private DoubleText() {}

  /**
   * The fewest digits that give the same double again, as in Redis 7.2: {@code 3}, {@code 0.1},
   * {@code 1e+20} or {@code inf}. But where only 7.2 would use an exponent, as for a time with
   * seven decimals, there is none: a program that cuts a score at its point must keep working.
   */
  public static String of(double value) {
    if (value == 0 || !Double.isFinite(value)) {
      return withoutDigits(value);
    }
    if (Math.abs(value) <= MAX_INTEGER && value == Math.rint(value)) {
      return Long.toString((long) value);
    }
    BigDecimal number = BigDecimal.valueOf(value).stripTrailingZeros();
    return isModerate(number) || (number.scale() >= -MAX_ZEROS && number.scale() <= MAX_DECIMALS)
        ? number.toPlainString()
        : scientific(number, 1);
  }

  /** As in Redis 7.0, which is C's {@code %.17g}: {@code 0.10000000000000001} or {@code 1e+17}. */
  public static String withAllDigits(double value) {
    if (value == 0 || !Double.isFinite(value)) {
      return withoutDigits(value);
    }
    BigDecimal number = new BigDecimal(value).round(PRECISION).stripTrailingZeros();
    return isModerate(number) ? number.toPlainString() : scientific(number, 2);
  }

  private static String withoutDigits(double value) {
    if (Double.isNaN(value)) {
      return "nan";
    }
    return (Math.copySign(1, value) < 0 ? "-" : "") + (value == 0 ? "0" : "inf");
  }

  private static int exponent(BigDecimal number) {
    return number.precision() - number.scale() - 1;
  }

  private static boolean isModerate(BigDecimal number) {
    return exponent(number) >= -4 && exponent(number) < DIGITS;
  }

  private static String scientific(BigDecimal number, int exponentDigits) {
    int exponent = exponent(number);
    String size = Integer.toString(Math.abs(exponent));
    return number.movePointLeft(exponent).stripTrailingZeros().toPlainString()
        + (exponent < 0 ? "e-" : "e+")
        + "0".repeat(Math.max(0, exponentDigits - size.length()))
        + size;
  }
}
