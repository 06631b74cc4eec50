package dev.flotilla.bench.testbed;

import dev.flotilla.text.Durations;
import dev.flotilla.text.InvalidValueException;
import dev.flotilla.text.Sizes;
import java.util.function.Supplier;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Lets options take durations and sizes as the rest of Flotilla does. */
public final class Converters {
  private Converters() {}

  /** A duration, in seconds. A number without a unit counts seconds. */
  public static final class Seconds implements ITypeConverter<Double> {
    @Override
    public Double convert(String text) {
      return parse(
          () -> Durations.parse(text.matches("[0-9.]+") ? text + "s" : text).toNanos() / 1e9);
    }
  }

  /** The same without zero. */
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

  /** A size below 2 GiB, in bytes. */
  public static final class Bytes implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      return parse(() -> Math.toIntExact(Sizes.parse(text)));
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
