package dev.flotilla.launcher.options;

import dev.flotilla.text.Units;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

public final class DurationConverter implements ITypeConverter<Duration> {
  private static final Duration MAX = Duration.ofHours(24);

  @Override
  public Duration convert(String text) {
    return Units.parseDuration(text)
        .filter(duration -> duration.isPositive() && duration.compareTo(MAX) <= 0)
        .orElseThrow(() ->
            new TypeConversionException(
                "expected " + Units.DURATION_FORM + ", at most 24h, found " + text));
  }
}
