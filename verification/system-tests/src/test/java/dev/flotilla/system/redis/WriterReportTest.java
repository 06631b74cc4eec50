package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class WriterReportTest {
  private final WriterReport report = new WriterReport();

  @Test
  void findsLostRepeatedAndReorderedCommands() {
    report.add("done", 1, "2");
    report.add("failed", 2, "TRYAGAIN");
    report.add("done", 3, "2");
    report.add("done", 4, "2");

    assertThat(
            report.faults(
                List.of(List.of("1.0", "2.0", "2.0", "3.1", "3.0", "4.1"), List.of("4.0"))))
        .containsExactly(
            "lost 1 acknowledged commands in round 1 (no error)",
            "repeated 1 commands in round 2 (TRYAGAIN)",
            "changed the order in round 3 (no error)");
  }

  @Test
  void forgivesARepeatAfterTheLibrarysTimeoutAndWaitsForARoundToEnd() {
    report.add("unanswered", 1, "");
    report.add("done", 1, "1");
    List<List<String>> lists = List.of(List.of("1.0", "1.0", "2.0", "2.0"));
    assertThat(report.faults(lists)).isEmpty();
    assertThat(report.repeatedAfterSilence(lists)).isTrue();

    report.add("done", 2, "1");
    assertThat(report.faults(lists)).containsExactly("repeated 1 commands in round 2 (no error)");
  }
}
