package dev.flotilla.redis.syntax;

import com.google.protobuf.ByteString;
import java.util.OptionalDouble;

/** Parses doubles, such as sorted set scores, as Redis does with C's {@code strtod}. */
public final class Floats {
  private Floats() {}

  /**
   * Parses a number, which may be infinite. Returns an empty result for invalid text, including
   * "nan" and spaces, and on overflow or underflow.
   */
  public static OptionalDouble parse(ByteString text) {
    FloatLiteral literal = FloatLiteral.parse(text);
    if (literal == null) {
      return OptionalDouble.empty();
    }
    double value = literal.toDouble();
    boolean overflow = Double.isInfinite(value) && !literal.infinite();
    boolean underflow = value == 0 && !literal.isZero();
    return overflow || underflow ? OptionalDouble.empty() : OptionalDouble.of(value);
  }

  /**
   * Parses a bound of a score range, where Redis is less strict: empty text is zero, leading spaces
   * are skipped, and an out-of-range number becomes infinity or zero.
   */
  public static OptionalDouble parseBound(ByteString text) {
    if (text.isEmpty()) {
      return OptionalDouble.of(0);
    }
    FloatLiteral literal = FloatLiteral.parse(withoutLeadingSpaces(text));
    return literal == null ? OptionalDouble.empty() : OptionalDouble.of(literal.toDouble());
  }

  /** Parses a SORT weight like {@link #parseBound}, but overflow and underflow are errors. */
  public static OptionalDouble parseWeight(ByteString text) {
    return text.isEmpty() ? OptionalDouble.of(0) : parse(withoutLeadingSpaces(text));
  }

  private static ByteString withoutLeadingSpaces(ByteString text) {
    int start = 0;
    while (start < text.size() && isSpace(text.byteAt(start))) {
      start++;
    }
    return text.substring(start);
  }

  private static boolean isSpace(byte c) {
    return c == ' ' || (c >= '\t' && c <= '\r');
  }
}
