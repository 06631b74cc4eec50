package dev.flotilla.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.history.Anomaly.Kind;
import dev.flotilla.history.RecordedTransaction.Read;
import dev.flotilla.history.SerializabilityChecker.Report;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LongHistoryTest {
  @Test
  void findsOneStaleReadAmongAHundredThousandTransactions() {
    List<RecordedTransaction> history =
        SerialOrders.legal(new SplittableRandom(1), 100_000, 4, 100);
    history.add(
        new RecordedTransaction(
            -1,
            List.of(new Read("k3", List.of())),
            2_000_000,
            2_000_001,
            RecordedTransaction.TxnOutcome.COMMITTED));
    Report report = SerializabilityChecker.check(history);
    assertThat(report.effective()).isGreaterThan(80_000);
    assertThat(report.anomalies().getLast().kind()).isEqualTo(Kind.CYCLE);
    assertThat(report.anomalies())
        .allSatisfy(
            found -> assertThat(found.transactions()).hasSize(2).contains(history.getLast()));
  }
}
