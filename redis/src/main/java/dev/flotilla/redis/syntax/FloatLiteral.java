package dev.flotilla.redis.syntax;

import com.google.protobuf.ByteString;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A parsed floating-point literal: any text that C's {@code strtod} consumes completely, except
 * "nan". The {@code digits} are the mantissa's, without the point and leading zeros. The exponent
 * has base 2 if they are hexadecimal, and base 10 otherwise.
 */
record FloatLiteral(boolean negative, boolean infinite, boolean hex, String digits, int exponent) {
  /**
   * Redis's limit on the length of a long double's text, which also bounds the cost of arithmetic
   * on the digits.
   */
  private static final int MAX_LENGTH = 5 * 1024 - 1;

  /**
   * The cap on the exponent's magnitude. Beyond it, every number of up to {@link #MAX_LENGTH}
   * digits rounds to zero or infinity.
   */
  private static final int MAX_EXPONENT = 1_000_000;

  static @Nullable FloatLiteral parse(ByteString bytes) {
    if (bytes.isEmpty() || bytes.size() > MAX_LENGTH) {
      return null;
    }
    String text = bytes.toString(StandardCharsets.ISO_8859_1);
    boolean negative = text.charAt(0) == '-';
    int at = negative || text.charAt(0) == '+' ? 1 : 0;
    String unsigned = text.substring(at);
    if (unsigned.equalsIgnoreCase("inf") || unsigned.equalsIgnoreCase("infinity")) {
      return new FloatLiteral(
          negative, /* infinite= */ true, /* hex= */ false, "", /* exponent= */ 0);
    }
    boolean hex = text.regionMatches(true, at, "0x", 0, 2);
    StringBuilder digits = new StringBuilder();
    boolean anyDigit = false;
    boolean afterPoint = false;
    int exponent = 0;
    for (at += hex ? 2 : 0; at < text.length(); at++) {
      char c = text.charAt(at);
      if (c == '.' && !afterPoint) {
        afterPoint = true;
      } else if (Character.digit(c, hex ? 16 : 10) >= 0) {
        anyDigit = true;
        if (c != '0' || !digits.isEmpty()) {
          digits.append(c);
        }
        if (afterPoint) {
          exponent -= hex ? 4 : 1;
        }
      } else {
        break;
      }
    }
    Integer explicitExponent = exponent(text, at, hex ? 'p' : 'e');
    if (!anyDigit || explicitExponent == null) {
      return null;
    }
    return new FloatLiteral(
        negative, /* infinite= */ false, hex, digits.toString(), exponent + explicitExponent);
  }

  private static @Nullable Integer exponent(String text, int start, char letter) {
    if (start == text.length()) {
      return 0;
    }
    if (Character.toLowerCase(text.charAt(start)) != letter) {
      return null;
    }
    int at = start + 1;
    boolean negative = text.startsWith("-", at);
    if (negative || text.startsWith("+", at)) {
      at++;
    }
    if (at == text.length()) {
      return null;
    }
    int value = 0;
    for (; at < text.length(); at++) {
      int digit = Character.digit(text.charAt(at), 10);
      if (digit < 0) {
        return null;
      }
      value = Math.min(MAX_EXPONENT, value * 10 + digit);
    }
    return negative ? -value : value;
  }

  boolean isZero() {
    return !infinite && digits.isEmpty();
  }

  BigInteger mantissa() {
    return new BigInteger(digits, hex ? 16 : 10);
  }

  double toDouble() {
    double magnitude;
    if (infinite) {
      magnitude = Double.POSITIVE_INFINITY;
    } else if (isZero()) {
      magnitude = 0;
    } else {
      magnitude =
          Double.parseDouble(hex ? "0x" + digits + "p" + exponent : digits + "e" + exponent);
    }
    return negative ? -magnitude : magnitude;
  }
}
