package dev.flotilla.launcher.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class ClusterTableTest {
  @Test
  void aFullMinuteIsShownWithItsSeconds() {
    assertThat(ClusterTable.formatTime(Instant.parse("2026-01-01T12:30:00Z").toEpochMilli()))
        .matches("\\d\\d:\\d\\d:00");
  }
}
