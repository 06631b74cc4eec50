package dev.flotilla.redis.resp;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/** Formats doubles as Redis does in its replies. */
public final class DoubleText {
  private static final int DIGITS = 17;
  private static final MathContext PRECISION = new MathContext(DIGITS, RoundingMode.HALF_EVEN);

  // Redis prints a number without an exponent up to these limits on an integer's magnitude, on
  // trailing zeros, and on either decimal places or the exponent.
  private static final double MAX_INTEGER = 0x1p62;
  private static final int MAX_TRAILING_ZEROS = 7;
  private static final int MAX_DECIMALS = 6;
  private static final int MAX_EXPONENT = 3;

  private DoubleText() {}

  /**
   * Returns a short text that parses back to the same double, as Redis does since 7.2: {@code 3},
   * {@code 0.1}, {@code 1e+20} or {@code inf}.
   */
  public static String of(double value) {
    if (value == 0 || !Double.isFinite(value)) {
      return formatZeroOrNonFinite(value);
    }
    if (Math.abs(value) <= MAX_INTEGER && value == Math.rint(value)) {
      return Long.toString((long) value);
    }
    BigDecimal number = Grisu.digitsOf(Math.abs(value));
    boolean isPlain =
        number.scale() <= 0
            ? number.scale() >= -MAX_TRAILING_ZEROS
            : number.scale() <= MAX_DECIMALS || Math.abs(exponent(number)) <= MAX_EXPONENT;
    return (value < 0 ? "-" : "") + (isPlain ? number.toPlainString() : scientific(number, 1));
  }

  /** Formats a double as Redis 7.0 does, with {@code %.17g}: {@code 0.10000000000000001}. */
  public static String withAllDigits(double value) {
    if (value == 0 || !Double.isFinite(value)) {
      return formatZeroOrNonFinite(value);
    }
    BigDecimal number = new BigDecimal(value).round(PRECISION).stripTrailingZeros();
    return isInFixedNotationRange(number) ? number.toPlainString() : scientific(number, 2);
  }

  private static String formatZeroOrNonFinite(double value) {
    if (Double.isNaN(value)) {
      return "nan";
    }
    return (Math.copySign(1, value) < 0 ? "-" : "") + (value == 0 ? "0" : "inf");
  }

  private static int exponent(BigDecimal number) {
    return number.precision() - number.scale() - 1;
  }

  private static boolean isInFixedNotationRange(BigDecimal number) {
    return exponent(number) >= -4 && exponent(number) < DIGITS;
  }

  private static String scientific(BigDecimal number, int exponentDigits) {
    int exponent = exponent(number);
    String exponentText = Integer.toString(Math.abs(exponent));
    return number.movePointLeft(exponent).toPlainString()
        + (exponent < 0 ? "e-" : "e+")
        + "0".repeat(Math.max(0, exponentDigits - exponentText.length()))
        + exponentText;
  }
}
