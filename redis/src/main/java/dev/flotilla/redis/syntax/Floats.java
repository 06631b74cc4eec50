package dev.flotilla.redis.syntax;

import com.google.protobuf.ByteString;
import java.util.OptionalDouble;

/** Redis's doubles, such as scores, which C's {@code strtod} reads. */
public final class Floats {
  private Floats() {}

  /** The number, which may be infinite. "nan", spaces, overflow and underflow give nothing. */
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
   * Reads the end of a range of scores, where Redis is less strict: an empty text is zero, leading
   * spaces are skipped, and a number that does not fit becomes infinite or zero.
   */
  public static OptionalDouble parseBound(ByteString text) {
    if (text.isEmpty()) {
      return OptionalDouble.of(0);
    }
    FloatLiteral literal = FloatLiteral.parse(withoutLeadingSpaces(text));
    return literal == null ? OptionalDouble.empty() : OptionalDouble.of(literal.toDouble());
  }

  /** Reads what SORT compares: like a bound, but the number must fit. */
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
