package dev.flotilla.proto.task;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BackgroundBudgetTest {
  private static final long MILLI = 1_000_000;
  private static final int BUSY = 50_000;

  private long now = -5_000 * MILLI;
  private long requests;
  private final BackgroundBudget budget = new BackgroundBudget(() -> now);

  @Test
  void theShareFallsFromAllToTheFloorAsRequestsGrow() {
    assertThat(budget.share(0)).isEqualTo(1);
    assertThat(budget.share(200)).isEqualTo(1);
    assertThat(budget.share(600)).isEqualTo(0.5);
    assertThat(budget.share(BUSY)).isEqualTo(0.1);
    budget.setFloorPercent(100);
    assertThat(budget.share(BUSY)).isEqualTo(1);
  }

  @Test
  void restsAddUpAndIdleTimeEarnsNoCredit() {
    now += 60_000 * MILLI;
    budget.spend(2 * MILLI, BUSY);
    budget.spend(MILLI, BUSY);
    now += 7 * MILLI;
    assertThat(budget.pauseNanos()).isEqualTo(20 * MILLI);
  }

  @Test
  void aStepThatHasStalledDoesNotStopTheWork() {
    budget.spend(60_000 * MILLI, BUSY);
    assertThat(budget.pauseNanos()).isEqualTo(2_000 * MILLI);
  }

  @Test
  void aNodeRestsOnlyWhileItServesAndACountThatStartsAnewIsNoRate() {
    NodeBudget node = new NodeBudget(() -> now, () -> requests);
    assertThat(node.spend(MILLI, 1 << 20)).isZero();
    now += 100 * MILLI;
    requests += 1_000;
    assertThat(node.spend(0, 16 << 20)).isEqualTo(9 * 125 * MILLI);
    now += 100 * MILLI;
    requests = 0;
    assertThat(node.share()).isEqualTo(0.1);
    now += 100 * MILLI;
    assertThat(node.spend(MILLI, 1 << 20)).isZero();
  }
}
