package dev.flotilla.balancer.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class MemoryBudgetTest {
  private final MemoryBudget budget = new MemoryBudget(400, 10);
  private final Usage greedy = new Usage("greedy");
  private final Usage modest = new Usage("modest");

  @Test
  void oneCallerGetsItsShareAndNeverAll() {
    assertThat(budget.tryReserve(greedy, 100)).isTrue();
    assertThat(budget.tryReserve(greedy, 1)).isFalse();
    assertThat(budget.tryReserve(modest, 100)).isTrue();
  }

  @Test
  void aShareHasRoomForTheLargestRequestHoweverSmallTheHeap() {
    MemoryBudget small = new MemoryBudget(10, 80);
    assertThat(small.tryReserve(greedy, 80)).isTrue();
    assertThat(small.tryReserve(modest, 1)).isFalse();
  }

  @Test
  void aWaitingReaderGetsMemoryWhenItsCallerReleasesSome() {
    budget.tryReserve(greedy, 100);
    CompletableFuture<Boolean> first = budget.reserve(greedy, 60);
    CompletableFuture<Boolean> second = budget.reserve(greedy, 60);
    CompletableFuture<Boolean> other = budget.reserve(modest, 60);
    assertThat(other).isCompletedWithValue(true);
    assertThat(first).isNotDone();
    budget.release(greedy, 100);
    assertThat(first).isCompletedWithValue(true);
    assertThat(second).isNotDone();
    budget.release(greedy, 60);
    assertThat(second).isCompletedWithValue(true);
  }

  @Test
  void aReaderThatStoppedWaitingTakesNothing() {
    budget.tryReserve(greedy, 100);
    CompletableFuture<Boolean> gone = budget.reserve(greedy, 50);
    gone.complete(false);
    budget.release(greedy, 100);
    assertThat(budget.usedBytes()).isZero();
  }

  @Test
  void releasingMoreThanWasReservedIsABug() {
    assertThatThrownBy(() -> budget.release(greedy, 1)).isInstanceOf(IllegalStateException.class);
  }

  /** Whatever happens in whatever order, the limits hold, and in the end everything is free. */
  @Test
  void limitsHoldInAnyOrder() {
    SplittableRandom random = new SplittableRandom(7);
    List<Usage> callers = List.of(greedy, modest, new Usage("third"), new Usage("fourth"));
    record Reservation(Usage caller, int bytes, CompletableFuture<Boolean> granted) {}
    List<Reservation> open = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      if (random.nextInt(3) > 0 && open.size() < 40) {
        Usage caller = callers.get(random.nextInt(callers.size()));
        int bytes = 1 + random.nextInt(100);
        open.add(new Reservation(caller, bytes, budget.reserve(caller, bytes)));
      } else if (!open.isEmpty()) {
        Reservation done = open.remove(random.nextInt(open.size()));
        if (!done.granted().complete(false) && done.granted().join()) {
          budget.release(done.caller(), done.bytes());
        }
      }
      assertThat(budget.usedBytes()).isBetween(0L, 400L);
      assertThat(budget.usedBytes(greedy)).isBetween(0L, 100L);
    }
    while (!open.isEmpty()) {
      Reservation done = open.removeFirst();
      if (!done.granted().complete(false) && done.granted().join()) {
        budget.release(done.caller(), done.bytes());
      }
    }
    assertThat(budget.usedBytes()).isZero();
  }
}
