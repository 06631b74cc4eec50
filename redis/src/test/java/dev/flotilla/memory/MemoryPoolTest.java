package dev.flotilla.memory;

import static dev.flotilla.memory.Account.COMMANDS;
import static dev.flotilla.memory.Account.EVENTS;
import static dev.flotilla.memory.Account.LARGE;
import static dev.flotilla.memory.Account.OVERDRAFT;
import static dev.flotilla.memory.Account.REQUESTS;
import static dev.flotilla.memory.Account.SUBSCRIPTIONS;
import static dev.flotilla.memory.Account.WATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.memory.MemoryPool.Reservation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class MemoryPoolTest {
  private static final long MIB = 1 << 20;

  private final MemoryPlan plan = MemoryPlan.forHeap(384 * MIB);
  private final MemoryPool pool = new MemoryPool(plan);
  private final long share = plan.callerLimit(REQUESTS);
  private final Reservation greedy = pool.open(REQUESTS, "greedy");
  private final Reservation modest = pool.open(REQUESTS, "modest");

  private Reservation fill(Account account) {
    Reservation all = pool.open(account);
    assertThat(all.tryAdd(all.available())).isTrue();
    return all;
  }

  @Test
  void oneCallerGetsItsShareAndNeverAll() {
    assertThat(greedy.tryAdd(share)).isTrue();
    assertThat(pool.open(REQUESTS, "greedy").tryAdd(1)).isFalse();
    assertThat(modest.tryAdd(share / 2)).isTrue();
    assertThat(pool.largestCaller(REQUESTS)).contains(Map.entry("greedy", share));
  }

  @Test
  void aShareHasRoomForTheLargestRequestHoweverSmallTheHeap() {
    MemoryPool small = new MemoryPool(MemoryPlan.forHeap(10));
    assertThat(small.open(REQUESTS, "greedy").tryAdd(32 * MIB)).isTrue();
    assertThat(small.open(REQUESTS, "modest").tryAdd(1)).isFalse();
  }

  @Test
  void aWaitingReaderGetsMemoryWhenItsCallerReleasesSome() {
    greedy.resize(share);
    Reservation reader = pool.open(REQUESTS, "greedy");
    CompletableFuture<Boolean> first = reader.add(share * 6 / 10);
    CompletableFuture<Boolean> second = pool.open(REQUESTS, "greedy").add(share * 6 / 10);
    assertThat(modest.add(share * 6 / 10)).isCompletedWithValue(true);
    assertThat(first).isNotDone();

    greedy.close();
    assertThat(first).isCompletedWithValue(true);
    assertThat(second).isNotDone();
    reader.close();
    assertThat(second).isCompletedWithValue(true);
  }

  @Test
  void smallReservationsDoNotStarveALargeWaiter() {
    List<Reservation> running = new ArrayList<>();
    startWhileThereIsRoom(running);
    CompletableFuture<Boolean> large = greedy.add(share / 2);

    for (int left = 2 * running.size(); left > 0; left--) {
      running.removeFirst().close();
      startWhileThereIsRoom(running);
      assertThat(modest.available()).isEqualTo(share);
    }

    assertThat(large).isCompletedWithValue(true);
  }

  private void startWhileThereIsRoom(List<Reservation> running) {
    for (Reservation next; (next = pool.open(REQUESTS, "greedy")).tryAdd(MIB); ) {
      running.add(next);
    }
  }

  @Test
  void anOvertakenWaiterStopsNewHoldersOnlyWhileItWaits() {
    greedy.resize(MIB);
    CompletableFuture<Boolean> large = pool.open(REQUESTS, "greedy").add(share);
    Reservation overtaker = pool.open(REQUESTS, "greedy");
    assertThat(overtaker.tryAdd(MIB)).isTrue();
    greedy.close();

    CompletableFuture<Boolean> next = pool.open(REQUESTS, "greedy").add(MIB);

    assertThat(next).isNotDone();
    assertThat(overtaker.tryAdd(MIB)).isTrue();
    large.complete(false);
    assertThat(next).isCompletedWithValue(true);
  }

  @Test
  void otherCallersDoNotOvertakeAWaiterWhoseOwnShareIsShort() {
    greedy.resize(share - 2 * MIB);
    assertThat(pool.open(REQUESTS, "greedy").add(4 * MIB)).isNotDone();
    modest.resize(8 * MIB);
    modest.adjust(-MIB);

    assertThat(pool.open(REQUESTS, "greedy").tryAdd(MIB)).isTrue();
  }

  /** A scan of all waiters at each step would take minutes. */
  @Test
  @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void waitersComeAndGoInLinearTime() {
    greedy.resize(share);
    List<Reservation> held = new ArrayList<>();
    for (int i = 0; i < 50_000; i++) {
      held.add(pool.open(Account.CONNECTIONS));
      held.getLast().resize(1);
      held.add(pool.open(REQUESTS, "greedy"));
      var _ = held.getLast().add(MIB);
    }

    held.forEach(Reservation::close);

    greedy.close();
    assertThat(pool.usedBytes(REQUESTS)).isZero();
  }

  @Test
  void aClosedConnectionWakesAWaiterIfThePoolWasFull() {
    Reservation connection = fill(Account.CONNECTIONS);
    fill(COMMANDS);
    CompletableFuture<Boolean> waiting = greedy.add(MIB);
    assertThat(waiting).isNotDone();

    connection.close();

    assertThat(waiting).isCompletedWithValue(true);
  }

  @Test
  void aShrinkingConnectionWakesAWaiterIfThePoolWasFull() {
    Reservation connection = fill(Account.CONNECTIONS);
    fill(COMMANDS);
    CompletableFuture<Boolean> waiting = greedy.add(MIB);

    connection.adjust(-MIB);

    assertThat(waiting).isCompletedWithValue(true);
  }

  /** A scan of all waiters for each grant would take minutes. */
  @Test
  @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void waitersAreServedInLinearTime() {
    greedy.resize(share);
    List<Reservation> queue = new ArrayList<>();
    for (int i = 0; i < 100_000; i++) {
      queue.add(pool.open(REQUESTS, "greedy"));
      var _ = queue.getLast().add(MIB + i % 7);
    }

    greedy.close();

    for (Reservation next : queue) {
      assertThat(next.bytes()).isPositive();
      next.close();
    }
  }

  @Test
  void aSmallWaiterPassesALargeOneThatDoesNotFit() {
    greedy.resize(share);
    CompletableFuture<Boolean> large = pool.open(REQUESTS, "greedy").add(4 * MIB);
    CompletableFuture<Boolean> small = pool.open(REQUESTS, "greedy").add(MIB);

    greedy.adjust(-MIB);

    assertThat(small).isCompletedWithValue(true);
    assertThat(large).isNotDone();
  }

  /** A scan of all waiters for each command would take minutes. */
  @Test
  @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void waitersDoNotSlowDownOtherAccounts() {
    greedy.resize(share);
    for (int i = 0; i < 50_000; i++) {
      var _ = pool.open(REQUESTS, "greedy").add(MIB);
    }

    for (int i = 0; i < 100_000; i++) {
      try (Reservation command = pool.open(COMMANDS)) {
        assertThat(command.tryAdd(2)).isTrue();
        command.adjust(-1);
      }
    }
  }

  @Test
  void aReaderThatStoppedWaitingOrHasGoneTakesNothing() {
    greedy.resize(share);
    pool.open(REQUESTS, "greedy").add(MIB).complete(false);
    Reservation gone = pool.open(REQUESTS, "greedy");
    CompletableFuture<Boolean> waiting = gone.add(MIB);
    gone.close();
    assertThat(waiting).isCompletedWithValue(false);
    greedy.close();
    assertThat(pool.usedBytes(REQUESTS)).isZero();
  }

  @Test
  void aReservationReleasesNoMoreThanItHolds() {
    modest.resize(MIB);
    greedy.resize(1);
    greedy.adjust(-2);
    assertThat(pool.usedBytes(REQUESTS)).isEqualTo(MIB);
  }

  @Test
  void accountsShareThePoolAndWaitersOfOneGetWhatAnotherReleases() {
    Reservation large = fill(LARGE);
    fill(COMMANDS);
    CompletableFuture<Boolean> waiting = greedy.add(MIB);
    assertThat(waiting).isNotDone();
    large.close();
    assertThat(waiting).isCompletedWithValue(true);
  }

  /** etcd's clients never retry a refused watch, and an event cannot be refused at all. */
  @Test
  void workThatCanWaitLeavesRoomForWatchesAndEvents() {
    fill(LARGE);
    fill(COMMANDS);
    assertThat(pool.open(WATCHES, "modest").tryAdd(8 * MIB)).isTrue();
    assertThat(pool.open(EVENTS).tryAdd(8 * MIB)).isTrue();
  }

  @Test
  void watchesAndSubscriptionsLeaveRoomForRequests() {
    MemoryPool small = new MemoryPool(MemoryPlan.SMALLEST);
    for (Account lasting : List.of(WATCHES, SUBSCRIPTIONS)) {
      Reservation all = small.open(lasting);
      all.resize(all.available());
    }
    assertThat(small.open(REQUESTS, "modest").tryAdd(32 * MIB)).isTrue();
  }

  @Test
  void anOverfullAccountEvictsItsLargestHolderThatIsNotALastResort() {
    List<String> evicted = new ArrayList<>();
    long limit = plan.limit(OVERDRAFT);
    MemoryPool.Evictable spared =
        new MemoryPool.Evictable() {
          @Override
          public void evict() {
            evicted.add("spared");
          }

          @Override
          public boolean isLastResort() {
            return true;
          }
        };
    pool.open(OVERDRAFT).evictWith(spared).resize(limit / 2);
    pool.open(OVERDRAFT).evictWith(() -> evicted.add("large")).resize(limit / 3);
    pool.open(OVERDRAFT).evictWith(() -> evicted.add("small")).resize(limit / 4);
    assertThat(evicted).containsExactly("large");
    assertThat(pool.usedBytes(OVERDRAFT)).isEqualTo(limit / 2 + limit / 4);
  }

  @Test
  void anOverfullPoolEvictsBelowTheAccountsOwnLimit() {
    fill(LARGE);
    fill(COMMANDS);
    List<String> evicted = new ArrayList<>();
    pool.open(OVERDRAFT).evictWith(() -> evicted.add("it")).resize(plan.limit(OVERDRAFT));
    assertThat(evicted).containsExactly("it");
  }

  @Test
  void aPoolThatLargeWorkHasFilledClosesNoIdleConnection() {
    List<String> evicted = new ArrayList<>();
    for (int i = 0; i < 5_000; i++) {
      pool.open(Account.CONNECTIONS).evictWith(() -> evicted.add("idle")).resize(4 << 10);
    }
    fill(LARGE);
    fill(COMMANDS);
    fill(EVENTS);
    pool.open(Account.CONNECTIONS).evictWith(() -> evicted.add("new")).resize(8 << 10);
    assertThat(evicted).isEmpty();
    assertThat(pool.open(SUBSCRIPTIONS, "modest").tryAdd(MIB)).isTrue();
  }

  /** Whatever happens in whatever order, the limits hold, and in the end everything is free. */
  @Test
  void limitsHoldInAnyOrder() {
    SplittableRandom random = new SplittableRandom(7);
    List<Account> accounts = List.of(REQUESTS, COMMANDS, LARGE, WATCHES, EVENTS);
    List<Reservation> open = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      if (random.nextInt(3) > 0 && open.size() < 40) {
        open.add(pool.open(accounts.get(random.nextInt(accounts.size())), "c" + random.nextInt(4)));
        var _ = open.getLast().add(1 + random.nextLong(share));
      } else if (!open.isEmpty()) {
        open.remove(random.nextInt(open.size())).close();
      }
      for (Account account : accounts) {
        assertThat(pool.usedBytes(account)).isBetween(0L, plan.limit(account));
        assertThat(pool.largestCaller(account).map(Map.Entry::getValue).orElse(0L))
            .isBetween(0L, plan.callerLimit(account));
      }
      assertThat(accounts.stream().mapToLong(pool::usedBytes).sum())
          .isLessThanOrEqualTo(plan.poolBytes() + plan.toleranceBytes());
    }
    open.forEach(Reservation::close);
    assertThat(accounts).allMatch(account -> pool.usedBytes(account) == 0);
    assertThat(accounts).allMatch(account -> pool.largestCaller(account).isEmpty());
  }
}
