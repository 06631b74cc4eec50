package dev.flotilla.common.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Instant;
import java.time.OffsetDateTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TimesTest {
  private static final Instant NOW = Instant.parse("2026-12-27T00:04:00Z");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-12-27T00:59:00+0100",
        "2026-12-26 23:59:00 UTC",
        "2026-12-26 23:59 gmt",
        "2026-12-26 23:59:00 +0000",
        "2026-12-27 00:59:00 +0100 CET",
        "2026-12-26 20:59:00.000-03",
        "2026-12-27T00:59:00,000000001+01:00",
        "@1798329540",
        "@1798329540.0",
        "-5m",
        "-PT5M",
        "5 minutes ago"
      })
  void ordinaryTimesAreRead(String text) {
    assertThat(Times.parse(text + "\r", NOW)).isEqualTo("2026-12-26T23:59:00Z");
  }

  @Test
  void secondsSince1970MayHaveAFraction() {
    assertThat(Times.parse("@1798328256.25", NOW).toEpochMilli()).isEqualTo(1_798_328_256_250L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-03-01T14:04:00Z",
        "2026-03-01t14:04z",
        "2026-03-01 15:04+01:00",
        "2026-03-01T15:04:05.123456789+01",
        "2026-03-01T15:04:05.-01:30:15",
        "+12026-03-01T14:04Z",
        "-0001-03-01T14:04Z"
      })
  void timesAcceptedByRelease03KeepTheirMeaning(String text) {
    assertThat(Times.parse(text, NOW).toEpochMilli())
        .isEqualTo(OffsetDateTime.parse(text.replace(' ', 'T')).toInstant().toEpochMilli());
  }

  @ParameterizedTest
  @CsvSource({
    "2026-12-26 23:59:00, ''",
    "2026-12-26, ''",
    "14:05, ''",
    "2026-12-26 23:59 IST, ''",
    "2026-12-26 23:59 UTC+1, ''",
    "1798328256, ''",
    "5m, ''",
    "--5m, ''",
    "-5, needs a unit",
    "-1M, may mean months",
    "@1798328256000, not milliseconds",
    "2026-02-30T00:00Z, no such time",
    "2026-12-26T23:59+19:00, no such time",
    "+999999999-01-01T00:00Z, no such time"
  })
  void anAmbiguousOrInvalidTimeIsRefusedWithAReason(String text, String why) {
    assertThatExceptionOfType(InvalidValueException.class)
        .isThrownBy(() -> Times.parse(text, NOW))
        .withMessageContainingAll("with its zone, such as", "found \"" + text + "\"", why);
  }
}
