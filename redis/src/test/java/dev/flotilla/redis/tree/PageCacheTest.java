package dev.flotilla.redis.tree;

import static dev.flotilla.redis.tree.TreeFixture.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PageCacheTest {
  private static final ByteString KEY = text("key");

  private final PageCache cache = new PageCache(100_000);

  private static ByteString page(long stamp, int bytes) {
    return ByteString.copyFrom(ByteBuffer.allocate(bytes).putLong(1, stamp));
  }

  @Test
  void givesAPageOnlyForItsKeyNumberAndStamp() {
    cache.put(KEY, 1, page(-5, 100));
    assertThat(cache.get(KEY, 1, -5)).isEqualTo(page(-5, 100));
    assertThat(cache.get(KEY, 1, 6)).isNull();
    assertThat(cache.get(KEY, 2, -5)).isNull();
    assertThat(cache.get(text("other"), 1, -5)).isNull();
  }

  @Test
  void keepsOneVersionOfAPart() {
    cache.put(KEY, 1, page(5, 100));
    long bytes = cache.bytes();
    cache.put(KEY, 1, page(6, 100));
    assertThat(cache.bytes()).isEqualTo(bytes);
    cache.remove(KEY, 1);
    assertThat(cache.bytes()).isZero();
  }

  @Test
  void dropsThePagesThatAreNotUsed() {
    for (int number = 1; number <= 200; number++) {
      cache.put(KEY, number, page(number, 2000));
      assertThat(cache.get(KEY, 1, 1)).isNotNull();
    }
    assertThat(cache.bytes()).isBetween(95_000L, 100_000L);
    assertThat(cache.get(KEY, 2, 2)).isNull();
  }

  private static ByteString innerPage(long stamp) {
    return ByteString.copyFrom(
        ByteBuffer.allocate(2000).putLong(1, stamp).put(Page.HEADER_BYTES - 1, (byte) 1));
  }

  @Test
  void innerPagesOutlastLeavesButTakeOnlyHalfOfTheRoomFromThem() {
    for (int number = 1; number <= 40; number++) {
      cache.put(KEY, number, innerPage(number));
    }
    for (int number = 101; number <= 300; number++) {
      cache.put(KEY, number, page(number, 2000));
    }
    assertThat(cache.get(KEY, 20, 20)).isNotNull();
    assertThat(cache.get(KEY, 10, 10)).isNull();
    assertThat(cache.get(KEY, 280, 280)).isNotNull();
    assertThat(cache.bytes()).isBetween(95_000L, 100_000L);
  }

  @Test
  void largeElementPushesNothingOut() {
    cache.put(KEY, 1, page(1, 2000));
    cache.put(KEY, 2, page(2, 99_000));
    assertThat(cache.get(KEY, 1, 1)).isNotNull();
    assertThat(cache.get(KEY, 2, 2)).isNull();
  }

  @Test
  void aLargeCommandTakesTheCachesMemoryUntilItEnds() {
    MemoryPlan plan = MemoryPlan.SMALLEST;
    MemoryPool pool = new MemoryPool(plan);
    PageCache shared = new PageCache(pool, Runnable::run);
    ByteString page = ByteString.copyFrom(new byte[100_000]);
    Runnable fill =
        () ->
            LongStream.range(0, 600).forEach(number -> shared.put(ByteString.EMPTY, number, page));
    long limit = plan.limit(Account.PAGE_CACHE);
    long minimum = plan.minimum(Account.PAGE_CACHE);

    fill.run();
    assertThat(shared.bytes()).isBetween(limit - 2L * page.size(), limit);
    try (MemoryPool.Reservation command = pool.open(Account.LARGE)) {
      command.resize(plan.commandBytes());
      assertThat(shared.bytes()).isBetween(minimum - 2L * page.size(), minimum);
      fill.run();
      assertThat(shared.bytes()).isBetween(minimum - 2L * page.size(), minimum);
    }
    fill.run();
    assertThat(shared.bytes()).isBetween(limit - 2L * page.size(), limit);
  }
}
