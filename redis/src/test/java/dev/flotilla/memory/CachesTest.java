package dev.flotilla.memory;

import static dev.flotilla.memory.Account.EVENT_CACHE;
import static dev.flotilla.memory.Account.PAGE_CACHE;
import static dev.flotilla.memory.Account.RECORD_CACHE;
import static dev.flotilla.memory.Account.SCRIPT_CACHE;
import static dev.flotilla.memory.Account.TRACKING_CACHE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CachesTest {
  private static final long MIB = 1 << 20;

  private final MemoryPlan plan = MemoryPlan.SMALLEST;
  private final MemoryPool pool = new MemoryPool(plan);
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  private final class Cache {
    final Account account;
    final Caches.Share share;
    long bytes;

    Cache(Account account) {
      this.account = account;
      this.share = pool.caches().open(account, tasks::add, () -> resize(bytes));
    }

    void resize(long wanted) {
      bytes = Math.min(wanted, share.limit());
      share.setBytes(bytes);
    }

    Cache fill() {
      for (int i = 0; i < 100; i++) {
        resize(bytes + MIB);
        runTasks();
      }
      return this;
    }
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private List<Cache> fillAll() {
    List<Cache> all =
        Stream.of(RECORD_CACHE, PAGE_CACHE, SCRIPT_CACHE, TRACKING_CACHE, EVENT_CACHE)
            .map(Cache::new)
            .toList();
    all.forEach(Cache::fill);
    return all;
  }

  private static long sum(List<Cache> caches) {
    return caches.stream().mapToLong(cache -> cache.bytes).sum();
  }

  @Test
  void aCacheAloneReachesItsLimit() {
    assertThat(new Cache(TRACKING_CACHE).fill().bytes).isEqualTo(plan.limit(TRACKING_CACHE));
  }

  @Test
  void fullCachesFitTheBudgetAndEachGetsAtLeastHalfItsLimit() {
    List<Cache> all = fillAll();
    assertThat(sum(all)).isBetween(plan.cacheBytes() - MIB, plan.cacheBytes());
    assertThat(all).allMatch(cache -> cache.bytes >= plan.limit(cache.account) / 2);
  }

  @Test
  void cachesGiveWayOnlyAsFarAsNeededAndGrowAgain() {
    List<Cache> all = fillAll();
    MemoryPool.Reservation command = pool.open(Account.LARGE);

    assertThat(command.tryAdd(20 * MIB)).isTrue();
    runTasks();
    assertThat(plan.cacheBytes() - sum(all)).isBetween(20 * MIB, 21 * MIB);

    assertThat(command.tryResize(plan.commandBytes(), 0)).isTrue();
    runTasks();
    assertThat(all).allMatch(cache -> cache.bytes == plan.minimum(cache.account));

    command.close();
    all.forEach(Cache::fill);
    assertThat(sum(all)).isGreaterThan(plan.cacheBytes() - MIB);
  }

  @Test
  void cachesOfOneAccountShareItsLimitEqually() {
    Cache first = new Cache(EVENT_CACHE).fill();
    Cache second = new Cache(EVENT_CACHE).fill();
    assertThat(List.of(first.bytes, second.bytes))
        .allMatch(bytes -> Math.abs(bytes - plan.limit(EVENT_CACHE) / 2) < 2);
    second.share.close();
    assertThat(pool.usedBytes(EVENT_CACHE)).isEqualTo(first.bytes);
  }
}
