package dev.flotilla.common.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplyBudgetTest {
  private static final int MAX = 1_000;

  private long nowNanos;
  private final ReplyBudget budget = new ReplyBudget(MAX, () -> nowNanos);
  private final List<String> disconnected = new ArrayList<>();

  private ReplyBudget.Account open(String name) {
    return budget.open(() -> disconnected.add(name));
  }

  /** Reserves memory until the account is refused, and returns the bytes reserved. */
  private static int fill(ReplyBudget.Account account) {
    int bytes = 0;
    while (account.tryReserve(10)) {
      bytes += 10;
    }
    return bytes;
  }

  @Test
  void clientsThatDoNotReadLeaveRoomForOthers() {
    assertThat(fill(open("first"))).isEqualTo(500);
    assertThat(fill(open("second"))).isEqualTo(250);
    assertThat(open("third").tryReserve(200)).isTrue();
    assertThat(budget.heldBytes()).isEqualTo(950);
    assertThat(budget.refused()).isEqualTo(2);
    assertThat(disconnected).isEmpty();
  }

  @Test
  void releasingBytesOrClosingAnAccountFreesTheBudget() {
    ReplyBudget.Account first = open("first");
    fill(first);
    first.release(200);
    assertThat(budget.heldBytes()).isEqualTo(300);
    assertThat(first.tryReserve(200)).isTrue();
    first.close();
    assertThat(budget.heldBytes()).isZero();
    first.release(100);
    first.forceReserve(100);
    first.tryReserve(100);
    first.close();
    assertThat(budget.heldBytes()).isZero();
  }

  @Test
  void clientsThatTakeNothingAreDisconnectedWhileOthersNeedRoomTheLargestFirst() {
    ReplyBudget.Account reader = open("reader");
    ReplyBudget.Account large = open("large");
    ReplyBudget.Account small = open("small");
    small.forceReserve(100);
    reader.forceReserve(100);
    fill(large);
    for (int i = 0; i < 5; i++) {
      nowNanos += ReplyBudget.STALLED_NANOS / 5;
      assertThat(disconnected).isEmpty();
      reader.release(50);
      reader.forceReserve(50);
      large.tryReserve(900);
    }
    assertThat(disconnected).containsExactly("large");
    assertThat(budget.heldBytes()).isEqualTo(200);

    nowNanos += ReplyBudget.STALLED_NANOS;
    assertThat(reader.tryReserve(500)).isTrue();
    assertThat(disconnected).containsExactly("large");
    reader.release(500);
    assertThat(reader.tryReserve(900)).isFalse();
    assertThat(disconnected).containsExactly("large", "small");
    assertThat(budget.disconnected()).isEqualTo(2);
  }

  @Test
  void aReplyThatMustBeSentDisconnectsTheClientThatHoldsMost() {
    ReplyBudget.Account large = open("large");
    fill(large);
    ReplyBudget.Account other = open("other");
    other.forceReserve(400);
    assertThat(disconnected).isEmpty();
    other.forceReserve(200);
    assertThat(disconnected).hasSize(1);
    assertThat(budget.heldBytes()).isLessThanOrEqualTo(MAX);
  }
}
