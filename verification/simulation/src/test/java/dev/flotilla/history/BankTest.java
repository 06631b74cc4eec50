package dev.flotilla.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.history.RecordedTransaction.TxnOutcome;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BankTest {
  private final Bank bank = new Bank(balances(10, 10));

  private static Map<String, Long> balances(long ann, long bob) {
    return Map.of("ann", ann, "bob", bob);
  }

  @Test
  void anAuditDetectsAWrongTotalAnOverdraftAndAMissingAccount() {
    assertThat(bank.audit(balances(0, 20))).isEmpty();
    assertThat(bank.audit(balances(10, 20)))
        .containsExactly("the total is 30 instead of 20: {ann=10, bob=20}");
    assertThat(bank.audit(balances(-1, 21))).containsExactly("ann is overdrawn: -1");
    assertThat(bank.audit(Map.of("ann", 20L))).containsExactly("bob is missing");
  }

  @Test
  void theFinalAuditDetectsALostOrDuplicatedTransfer() {
    bank.recordTransfer("ann", "bob", 3, TxnOutcome.COMMITTED);
    bank.recordTransfer("ann", "bob", 1, TxnOutcome.UNKNOWN);
    bank.recordTransfer("bob", "ann", 5, TxnOutcome.REFUSED);
    assertThat(bank.auditAtEnd(balances(7, 13))).isEmpty();
    assertThat(bank.auditAtEnd(balances(6, 14))).isEmpty();
    assertThat(bank.auditAtEnd(balances(10, 10))).hasSize(2);
    assertThat(bank.auditAtEnd(balances(4, 16)))
        .contains("ann has 4, but its transfers leave 6 to 7");
  }
}
