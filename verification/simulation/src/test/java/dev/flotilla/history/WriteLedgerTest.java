package dev.flotilla.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WriteLedgerTest {
  private final WriteLedger ledger = new WriteLedger();

  @Test
  void aLedgerIsCleanWithAckedWritesOnceUnknownOptionalAndRefusedAbsent() {
    ledger.recordAcked("a");
    ledger.recordUnknown("b");
    ledger.recordUnknown("c");
    ledger.recordRefused("d");
    assertThat(ledger.check(Map.of("a", 1, "b", 1)).isClean()).isTrue();
    assertThat(ledger.elements()).containsExactly("a", "b", "c", "d");
  }

  @Test
  void everyKindOfDamageIsNamed() {
    ledger.recordAcked("lost");
    ledger.recordAcked("doubled");
    ledger.recordUnknown("doubled too");
    ledger.recordRefused("revived");
    WriteLedger.Findings findings =
        ledger.check(Map.of("doubled", 2, "doubled too", 3, "revived", 1, "strange", 1));
    assertThat(findings)
        .isEqualTo(
            new WriteLedger.Findings(
                2,
                List.of("lost"),
                List.of("doubled", "doubled too"),
                List.of("revived"),
                List.of("strange")));
    assertThat(findings.isClean()).isFalse();
  }

  @Test
  void anElementIsWrittenByOneOperation() {
    ledger.recordAcked("a");
    assertThatThrownBy(() -> ledger.recordUnknown("a")).hasMessageContaining("twice");
  }
}
