package dev.flotilla.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;

class CopyReportTest {
  @Test
  void onlyWhatArrivedOrNeededNoCopyIsCompleteUnlessTheUserAskedForIt() {
    for (CopyOutcome outcome : CopyOutcome.values()) {
      CopyReport report = CopyReport.silent();
      report.count(outcome);
      assertThat(report.isComplete())
          .as("%s", outcome)
          .isEqualTo(
              EnumSet.of(
                      CopyOutcome.COPIED,
                      CopyOutcome.EQUAL,
                      CopyOutcome.EXPIRED,
                      CopyOutcome.INTERNAL)
                  .contains(outcome));
      report.accept(outcome);
      assertThat(report.isComplete()).isTrue();
    }
  }

  @Test
  void acceptingOneOutcomeExcusesNoOther() {
    List<String> lines = new ArrayList<>();
    CopyReport report = new CopyReport("not imported", lines::add);
    report.accept(CopyOutcome.KEPT);
    report.count(CopyOutcome.COPIED, 1_200);
    report.keep("a");
    report.omit("b", "it is too large");
    report.add(CopyOutcome.UNKNOWN, "the quotas", "they cannot be read");

    assertThat(report.failures()).isEqualTo(2);
    assertThat(report.summary("written"))
        .isEqualTo("1,200 keys written, 1 kept as they were, 1 not imported, 1 unknown");
    assertThat(lines)
        .containsExactly(
            "exists already: a",
            "not imported: b: it is too large",
            "unknown: the quotas: they cannot be read");
  }
}
