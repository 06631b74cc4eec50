package dev.flotilla.common.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DurationsTest {
  @ParameterizedTest
  @CsvSource({
    "1d, PT24H", "1h30m, PT90M", "1h 30m 15s, PT1H30M15S", "30min, PT30M", "1.5h, PT90M",
        ".5s, PT0.5S",
    "0.1s, PT0.1S", "2w, P14D", "90 seconds, PT90S", "1 Hour 5 minutes, PT65M", "30S, PT30S",
        "500MILLIS, PT0.5S",
    "1m, PT1M", "250\u00b5s, PT0.00025S", "1500ns, PT0.000001S", "0s, PT0S", "PT30S, PT30S",
        "pt1m, PT1M",
    "PT1M, PT1M", "P1DT2H0.5S, PT26H0.5S", "P2W, P14D", "72h3m0.5s, PT72H3M0.5S"
  })
  void ordinaryDurationsAreRead(String text, Duration expected) {
    assertThat(Durations.parse(text)).isEqualTo(expected);
    assertThat(Durations.parse(" " + text + "\r")).isEqualTo(expected);
  }

  /**
   * In 0.3, files and flags accepted 12 digits and the unit {@code us}. HTTP routes accepted 15
   * digits and the unit {@code d}, up to 2^53 ms.
   */
  @Test
  void durationsAcceptedByRelease03KeepTheirMeaning() {
    Map<String, Long> millis =
        Map.of("ms", 1L, "s", 1_000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L);
    millis.forEach((unit, each) -> {
      long most = Math.min(999_999_999_999_999L, (1L << 53) / each);
      assertThat(Durations.parseMillis("007" + unit)).isEqualTo(7 * each);
      assertThat(Durations.parseMillis(most + unit)).isEqualTo(most * each);
    });
    assertThat(Durations.parse("999999999999 h")).isEqualTo(Duration.ofHours(999_999_999_999L));
    assertThat(Durations.parse("1us")).isEqualTo(Duration.ofNanos(1_000));
  }

  @Test
  void durationsNeedAUnit() {
    assertThat(Durations.parse("50ms")).isEqualTo(Duration.ofMillis(50));
    assertThat(Durations.parse(" 2 s ")).isEqualTo(Duration.ofSeconds(2));
    assertRefused("50", "; a number needs a unit");
    assertRefused("1h30", "; a number needs a unit");
    assertRefused("-1s", "");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "", "s", "P", "PT", "PT-5S", "-PT5S", "1h-5m", "1,5h", "1:30", "1..5s", "1 000ms", "\u0663s"
      })
  void otherTextIsRefused(String text) {
    assertRefused(text, "");
  }

  @Test
  void ambiguousOverflowingOrRoundedToZeroDurationsAreRefusedWithAReason() {
    assertRefused("1M", "; M may mean months, so write min for minutes, or a number of days");
    assertRefused("P1M", "; M may mean months, so write min for minutes, or a number of days");
    assertRefused("1y", "; months and years differ in length, so write days, as in 30d");
    assertRefused("1m30m", "; each unit must be smaller than the one before it");
    assertRefused("1e999999999s", "; the units are us, ms, s, m, h, d and w");
    assertRefused("9223372036854775808ms", "; that is too long");
    assertRefused("0.0000001s", "; that would be rounded to zero");
  }

  @ParameterizedTest
  @CsvSource({"0s, least", "999us, least", "0.0001s, least", "9007199254740993ms, most"})
  void millisecondsAreNeverZeroAndHaveALimit(String text, String bound) {
    assertThatExceptionOfType(InvalidValueException.class)
        .isThrownBy(() -> Durations.parseMillis(text))
        .withMessageContaining("found \"" + text + "\"; the " + bound + " is ");
  }

  @Test
  void aMessageIsOneShortLine() {
    assertThatExceptionOfType(InvalidValueException.class)
        .isThrownBy(() -> Durations.parse("1\n" + "9".repeat(1 << 20) + "s"))
        .withMessageEndingWith("found \"1\\n" + "9".repeat(78) + "...\"");
  }

  @Test
  void formatAndParseRoundTrip() {
    for (long micros : List.of(1L, 999L, 1000L, 50_000L, 1_000_000L, 90_000_000L, 5_400_000_000L)) {
      Duration duration = Duration.ofNanos(micros * 1000);
      assertThat(Durations.parse(Durations.format(duration))).isEqualTo(duration);
      assertThat(Durations.parse(Durations.formatShort(duration))).isEqualTo(duration);
    }
  }

  private static void assertRefused(String text, String why) {
    assertThatExceptionOfType(InvalidValueException.class)
        .isThrownBy(() -> Durations.parse(text))
        .withMessage("expected a duration such as 50ms, 2s or 1m, found \"" + text + "\"" + why);
  }
}
