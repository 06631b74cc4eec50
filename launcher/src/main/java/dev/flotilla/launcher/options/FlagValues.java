package dev.flotilla.launcher.options;

import dev.flotilla.text.Booleans;
import dev.flotilla.text.Durations;
import dev.flotilla.text.InvalidValueException;
import dev.flotilla.text.Sizes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The parsers of values, with the limits that they have as flags. */
public final class FlagValues {
  private FlagValues() {}

  /** Gives every boolean and path its parser, in the subcommands that were added so far. */
  public static void register(CommandLine root) {
    root.registerConverter(boolean.class, text -> read(text, Booleans::parse));
    root.registerConverter(Boolean.class, text -> read(text, Booleans::parse));
    Consumer<String> warn = text -> root.getErr().println("warning: " + text);
    root.registerConverter(Path.class, text -> read(text, name -> path(name, Files::exists, warn)));
  }

  /**
   * No shell expands a ~ after {@code =}, in quotes, or in a service's unit. Release 0.3 then made
   * a folder named ~, whose data must still be found.
   */
  static Path path(String text, Predicate<Path> exists, Consumer<String> warn) {
    if (!text.matches("~|~[^/]*/.*")) {
      return Path.of(text);
    }
    String inHome = "$HOME" + text.replaceFirst("^~[^/]*", "");
    Path literal = Path.of(".", text);
    if (!exists.test(literal)) {
      throw new InvalidValueException(
          "a path", text, "no shell has expanded the ~, so write " + inHome);
    }
    warn.accept(
        "No shell has expanded the ~, so %s is used. Write that, or %s."
            .formatted(literal, inHome));
    return literal;
  }

  /** For a timeout or an interval. */
  public static final class Wait implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return read(
          text, value -> Durations.parse(value, Duration.ofNanos(1_000), Duration.ofDays(1)));
    }
  }

  /** For a duration of a schedule, which may be much longer than a wait. */
  public static final class Period implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      try {
        return Durations.parse(text, Duration.ofSeconds(1), Duration.ofDays(36_500));
      } catch (InvalidValueException e) {
        throw refusal("expected a period such as 30s, 15m, 6h or 14d, " + e.found(), e);
      }
    }
  }

  /** For a size of one byte or more. */
  public static final class Size implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return read(text, Size::positive);
    }

    private static long positive(String text) {
      long bytes = Sizes.parse(text);
      if (bytes == 0) {
        throw new InvalidValueException(Sizes.FORM, text, "the least is 1");
      }
      return bytes;
    }
  }

  private static <T> T read(String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (InvalidValueException e) {
      throw refusal(String.valueOf(e.getMessage()), e);
    }
  }

  /** Picocli prints the name of any other exception. */
  private static TypeConversionException refusal(String message, InvalidValueException cause) {
    TypeConversionException refusal = new TypeConversionException(message);
    refusal.initCause(cause);
    return refusal;
  }
}
