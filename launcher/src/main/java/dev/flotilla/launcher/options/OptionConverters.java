package dev.flotilla.launcher.options;

import dev.flotilla.common.text.Booleans;
import dev.flotilla.common.text.Durations;
import dev.flotilla.common.text.InvalidValueException;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.common.text.Sizes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The picocli converters for option values, which also enforce their ranges. */
public final class OptionConverters {
  private OptionConverters() {}

  /** Registers the converters for booleans and paths, only with the subcommands added so far. */
  public static void register(CommandLine root) {
    root.registerConverter(boolean.class, text -> read(text, Booleans::parse));
    root.registerConverter(Boolean.class, text -> read(text, Booleans::parse));
    Consumer<String> warn = text -> root.getErr().println("warning: " + text);
    root.registerConverter(Path.class, text -> read(text, name -> path(name, Files::exists, warn)));
  }

  /**
   * Parses a path, rejecting a leading {@code ~} that no shell has expanded, as happens after
   * {@code =}, in quotes, or in a systemd unit. Release 0.3 created a directory named {@code ~} in
   * that case, so an existing path is accepted with a warning.
   */
  static Path path(String text, Predicate<Path> exists, Consumer<String> warn) {
    if (!text.matches("~|~[^/]*/.*")) {
      return Path.of(text);
    }
    String inHome = ShellWords.inHome(text);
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

  /** Converts a timeout or a polling interval of up to one day. */
  public static final class Timeout implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return read(
          text, value -> Durations.parse(value, Duration.ofNanos(1_000), Duration.ofDays(1)));
    }
  }

  /** Converts a schedule or retention period, from one second to 100 years. */
  public static final class Period implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      try {
        return Durations.parse(text, Duration.ofSeconds(1), Duration.ofDays(36_500));
      } catch (InvalidValueException e) {
        throw conversionError(
            "expected a period such as 30s, 15m, 6h or 14d, " + e.inputDescription(), e);
      }
    }
  }

  /** Converts a retention period, and refuses one that may mean minutes or months. */
  public static final class Retention implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Optional<String> problem = ambiguity(text);
      if (problem.isPresent()) {
        throw new TypeConversionException(problem.get());
      }
      return new Period().convert(text);
    }

    /** Returns why the text has two meanings, and what to write instead. */
    public static Optional<String> ambiguity(String text) {
      return Optional.of(text.strip())
          .filter(period -> period.matches("[\\d.]+\\s*m"))
          .map("%1$s may mean minutes or months; write %1$sin, or days as in 180d"::formatted);
    }
  }

  /** Converts a size of at least one byte. */
  public static final class Size implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return read(text, Size::positive);
    }

    private static long positive(String text) {
      long bytes = Sizes.parse(text);
      if (bytes == 0) {
        throw new InvalidValueException(Sizes.EXPECTED_FORMAT, text, "the least is 1");
      }
      return bytes;
    }
  }

  private static <T> T read(String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (InvalidValueException e) {
      throw conversionError(String.valueOf(e.getMessage()), e);
    }
  }

  /** Wraps an error, because picocli would print the class name of any other exception. */
  private static TypeConversionException conversionError(
      String message, InvalidValueException cause) {
    TypeConversionException conversionError = new TypeConversionException(message);
    conversionError.initCause(cause);
    return conversionError;
  }
}
