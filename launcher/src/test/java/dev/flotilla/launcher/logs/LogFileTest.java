package dev.flotilla.launcher.logs;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class LogFileTest {
  @Test
  void logLinesBeginWithTheirTime() {
    assertThat(LogFile.timeOf("2026-11-21T14:55:45.525Z INFO  [main] x - y"))
        .isEqualTo(Instant.parse("2026-11-21T14:55:45.525Z"));
    assertThat(LogFile.timeOf("2026-11-21T15:55:45.525+01:00 INFO  [main] x - y"))
        .isEqualTo(Instant.parse("2026-11-21T14:55:45.525Z"));
  }

  @Test
  void theTimeOfAnAuditLineIsReadFromItsAtField() {
    assertThat(LogFile.timeOf("{\"at\":\"2026-11-21T14:55:45Z\",\"number\":1}"))
        .isEqualTo(Instant.parse("2026-11-21T14:55:45Z"));
    assertThat(LogFile.timeOf("{\"at\":1}")).isNull();
    assertThat(LogFile.timeOf("{\"at\":\"2026-")).isNull();
  }

  @Test
  void linesWithoutAValidTimestampHaveNoTime() {
    for (String line :
        new String[] {
          "",
          " ",
          "\tat dev.flotilla.X.y(X.java:1)",
          "java.io.IOException: x",
          "2026-11-21T99:55:45.525Z INFO",
          "2026-11-21T14:55:45.525Z",
          "Caused by: x"
        }) {
      assertThat(LogFile.timeOf(line)).as(line).isNull();
    }
  }
}
