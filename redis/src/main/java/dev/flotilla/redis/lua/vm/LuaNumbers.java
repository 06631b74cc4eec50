package dev.flotilla.redis.lua.vm;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import org.jspecify.annotations.Nullable;

/**
 * Converts Lua numbers to and from text, with the same results as C's {@code printf} and {@code
 * strtod}. Formatting is charged to the script's CPU budget.
 */
public final class LuaNumbers {
  /** The number of significant digits that {@code tostring} prints. */
  public static final int DIGITS = 14;

  private LuaNumbers() {}

  /** Converts like a C cast on x86-64, where out-of-range values become {@code Long.MIN_VALUE}. */
  public static long truncate(double value) {
    return value < 0x1p63 ? (long) value : Long.MIN_VALUE;
  }

  /** Converts to an unsigned 64-bit integer like a C cast. */
  public static long truncateUnsigned(double value) {
    return value >= 0x1p63 ? truncate(value - 0x1p63) ^ Long.MIN_VALUE : truncate(value);
  }

  /** Formats a number like {@code %.Ng}, where N is {@code digits}. */
  public static String formatGeneral(double value, int digits, LuaBudget budget) {
    long whole = (long) value;
    if (whole == value && whole != 0 && Math.abs(value) < 1e17) {
      String text = Long.toString(whole);
      if (text.length() - (whole < 0 ? 1 : 0) <= digits) {
        budget.chargeSteps(2);
        return text;
      }
    }
    return formatGeneral(value, digits, /* keepTrailingZeros= */ false, budget);
  }

  /** Formats a number like {@code %.Ng}, or like {@code %#.Ng} if trailing zeros are kept. */
  public static String formatGeneral(
      double value, int digits, boolean keepTrailingZeros, LuaBudget budget) {
    if (!Double.isFinite(value)) {
      return formatNonFinite(value);
    }
    if (value == 0 && !keepTrailingZeros) {
      return sign(value) + "0";
    }
    BigDecimal rounded = round(value, digits, budget);
    int exponent = exponent(rounded);
    boolean plain = exponent >= -4 && exponent < digits;
    BigDecimal mantissa = plain ? rounded : rounded.movePointLeft(exponent);
    mantissa =
        keepTrailingZeros
            ? mantissa.setScale(digits - 1 - (plain ? exponent : 0), RoundingMode.HALF_EVEN)
            : mantissa.stripTrailingZeros();
    return sign(value) + mantissa.toPlainString() + (plain ? "" : exponentSuffix(exponent));
  }

  /** Formats a number like {@code %.Ne}, where N is {@code decimals}. */
  public static String formatScientific(double value, int decimals, LuaBudget budget) {
    if (!Double.isFinite(value)) {
      return formatNonFinite(value);
    }
    BigDecimal rounded = round(value, decimals + 1, budget);
    int exponent = exponent(rounded);
    BigDecimal mantissa =
        rounded.movePointLeft(exponent).setScale(decimals, RoundingMode.HALF_EVEN);
    return sign(value) + mantissa.toPlainString() + exponentSuffix(exponent);
  }

  /** Formats a number like {@code %.Nf}, where N is {@code decimals}. */
  public static String formatFixed(double value, int decimals, LuaBudget budget) {
    if (!Double.isFinite(value)) {
      return formatNonFinite(value);
    }
    return sign(value)
        + exact(value, decimals, budget).setScale(decimals, RoundingMode.HALF_EVEN).toPlainString();
  }

  private static BigDecimal round(double value, int digits, LuaBudget budget) {
    return exact(value, digits, budget).round(new MathContext(digits, RoundingMode.HALF_EVEN));
  }

  private static BigDecimal exact(double value, int digits, LuaBudget budget) {
    budget.chargeSteps(40L + 2L * digits + (value == 0 ? 0 : Math.abs(Math.getExponent(value))));
    return new BigDecimal(Math.abs(value));
  }

  private static int exponent(BigDecimal number) {
    return number.signum() == 0 ? 0 : number.precision() - number.scale() - 1;
  }

  private static String exponentSuffix(int exponent) {
    int size = Math.abs(exponent);
    return (exponent < 0 ? "e-" : "e+") + (size < 10 ? "0" : "") + size;
  }

  private static String sign(double value) {
    return Math.copySign(1, value) < 0 ? "-" : "";
  }

  /**
   * Formats an infinity or a NaN. The sign of a NaN depends on the CPU, so this always prints the
   * negative NaN that 0/0 produces on x86-64.
   */
  private static String formatNonFinite(double value) {
    return Double.isNaN(value) ? "-nan" : sign(value) + "inf";
  }

  /** Parses a whole string as a number, ignoring surrounding whitespace, or returns null. */
  public static @Nullable Double parse(String text) {
    int from = skipSpaces(text, 0);
    int to = endOfNumber(text, from);
    int rest = skipSpaces(text, to);
    boolean whole = rest == text.length() || text.charAt(rest) == 0;
    return to > from && whole ? valueOf(text, from, to) : null;
  }

  /** Returns the end of the longest number that starts at {@code from}, or else {@code from}. */
  public static int endOfNumber(String text, int from) {
    int start = skipSign(text, from);
    int first = charAtOrNul(text, start) | 0x20;
    if (first == 'i' || first == 'n') {
      for (String word : new String[] {"infinity", "inf", "nan"}) {
        if (text.regionMatches(true, start, word, 0, word.length())) {
          return start + word.length();
        }
      }
    }
    if (isHex(text, start)) {
      int end = endOfDigits(text, start + 2, 16, 'p');
      return end > start + 2 ? end : start + 1;
    }
    int end = endOfDigits(text, start, 10, 'e');
    return end > start ? end : from;
  }

  /** Returns the value of a number whose bounds were found by {@link #endOfNumber}. */
  public static double valueOf(String text, int from, int to) {
    int start = skipSign(text, from);
    double sign = text.charAt(from) == '-' ? -1 : 1;
    if (to - start <= 18 && skipDigits(text, start, 10) == to) {
      return sign * Long.parseLong(text, start, to, 10);
    }
    String digits = text.substring(start, to);
    return switch (digits.charAt(0) | 0x20) {
      case 'i' -> sign * Double.POSITIVE_INFINITY;
      case 'n' -> Double.NaN;
      default -> {
        boolean needsExponent = isHex(digits, 0) && digits.indexOf('p') + digits.indexOf('P') == -2;
        yield sign * Double.parseDouble(needsExponent ? digits + "p0" : digits);
      }
    };
  }

  public static boolean isSpace(int c) {
    return c == ' ' || (c >= '\t' && c <= '\r');
  }

  public static int skipSpaces(String text, int from) {
    int at = from;
    while (isSpace(charAtOrNul(text, at))) {
      at++;
    }
    return at;
  }

  private static int endOfDigits(String text, int from, int radix, char exponentMark) {
    int end = skipDigits(text, from, radix);
    int digits = end - from;
    if (charAtOrNul(text, end) == '.') {
      end = skipDigits(text, end + 1, radix);
      digits = end - from - 1;
    }
    if (digits == 0) {
      return from;
    }
    if ((charAtOrNul(text, end) | 0x20) != exponentMark) {
      return end;
    }
    int exponent = skipSign(text, end + 1);
    int after = skipDigits(text, exponent, 10);
    return after > exponent ? after : end;
  }

  private static boolean isHex(String text, int at) {
    return charAtOrNul(text, at) == '0' && (charAtOrNul(text, at + 1) | 0x20) == 'x';
  }

  private static int skipSign(String text, int at) {
    return charAtOrNul(text, at) == '-' || charAtOrNul(text, at) == '+' ? at + 1 : at;
  }

  private static int skipDigits(String text, int from, int radix) {
    int at = from;
    while (Character.digit(charAtOrNul(text, at), radix) >= 0) {
      at++;
    }
    return at;
  }

  private static char charAtOrNul(String text, int index) {
    return index < text.length() ? text.charAt(index) : 0;
  }
}
