package dev.flotilla.launcher.backup;

import dev.flotilla.text.Units;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** A duration that may also be given in days. */
final class PeriodConverter implements ITypeConverter<Duration> {
  private static final Duration MAX = Duration.ofDays(36_500);

  @Override
  public Duration convert(String text) {
    Optional<Duration> period =
        text.matches("[0-9]{1,5}d")
            ? Optional.of(Duration.ofDays(Long.parseLong(text.substring(0, text.length() - 1))))
            : Units.parseDuration(text);
    return period
        .filter(it -> it.toSeconds() >= 1 && it.compareTo(MAX) <= 0)
        .orElseThrow(() ->
            new TypeConversionException(
                "expected a period such as 30s, 15m, 6h or 14d, found " + text));
  }
}
