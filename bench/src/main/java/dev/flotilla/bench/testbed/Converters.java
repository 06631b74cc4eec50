package dev.flotilla.bench.testbed;

import dev.flotilla.common.text.Durations;
import dev.flotilla.common.text.InvalidValueException;
import java.util.function.Supplier;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Picocli converters that parse durations and sizes with the same syntax as the rest of Flotilla.
 */
public final class Converters {
  private Converters() {}

  /** Converts a duration to seconds. A number without a unit means seconds. */
  public static final class Seconds implements ITypeConverter<Double> {
    @Override
    public Double convert(String text) {
      return parse(
          () -> Durations.parse(text.matches("[0-9.]+") ? text + "s" : text).toNanos() / 1e9);
    }
  }

  /** Converts a duration to seconds, and requires it to be positive. */
  public static final class PositiveSeconds implements ITypeConverter<Double> {
    @Override
    public Double convert(String text) {
      double seconds = new Seconds().convert(text);
      if (seconds <= 0) {
        throw new TypeConversionException("expected more than 0 seconds");
      }
      return seconds;
    }
  }

  private static <T> T parse(Supplier<T> parser) {
    try {
      return parser.get();
    } catch (InvalidValueException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    } catch (ArithmeticException e) {
      throw new TypeConversionException("it is too large");
    }
  }
}
