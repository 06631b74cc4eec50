package dev.flotilla.kv.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.env.SimulatedDisk;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Engines whose caches share one {@link CachePool} never see or damage each other's records. */
final class PooledCachesTest {
  private static final int KIB = 1 << 10;

  /** No size is a multiple of what the caches align to. */
  private static final List<Integer> SIZES =
      List.of(700 * KIB + 1, 33 * KIB + 7, 900 * KIB + 3, 600 * KIB + 39);

  private static final int KEYS = 400;

  private final CachePool pool = new CachePool(SIZES.stream().mapToInt(size -> size).sum());
  private final List<Replica> replicas = new ArrayList<>();
  private final Queue<Runnable> background = new ArrayDeque<>();
  private int resizes;

  private final class Replica {
    final SimulatedDisk disk = new SimulatedDisk();
    final Map<Integer, byte[]> expected = new HashMap<>();
    final int ownBytes;
    final CachePool.@Nullable Member member;
    KvEngine engine;

    Replica(int ownBytes) {
      this.ownBytes = ownBytes;
      member = pool.join(ownBytes);
      engine = open();
    }

    KvEngine open() {
      CacheShare share = member == null ? () -> ownBytes : member.open();
      return new WriteBackEngine(
          new InMemoryEngine(disk, "store"), background::add, ReadPool.NONE, share, 'z' << 8);
    }

    void reopen() {
      engine.flush();
      engine.close();
      engine = open();
    }

    void delete() {
      engine.close();
      if (member != null) {
        member.leave();
      }
    }

    void readAndWrite(SplittableRandom random) {
      boolean wasDue = isResizeDue();
      int number = random.nextInt(KEYS);
      byte[] key = ("key" + number).getBytes(UTF_8);
      assertThat(engine.get(key)).isEqualTo(expected.get(number));
      byte[] value = new byte[1 + random.nextInt(4 * KIB)];
      random.nextBytes(value);
      engine.write(new KvBatch().put(key, value));
      expected.put(number, value);
      resizes += wasDue && !isResizeDue() ? 1 : 0;
    }

    boolean isResizeDue() {
      return member != null && member.isResizeDue();
    }

    void reportHeavyLoad() {
      if (member != null) {
        member.recordUse(100_000);
        member.recordMiss(ownBytes);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void everyReadIsRightWhileCachesMoveReopenAndAreReplaced(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    SIZES.forEach(size -> replicas.add(new Replica(size)));
    int busy = 0;
    for (int second = 0; second < 600; second++) {
      busy = random.nextInt(8) == 0 ? random.nextInt(SIZES.size()) : busy;
      replicas.get(busy).reportHeavyLoad();
      pool.rebalance();
      for (int step = 0; step < 40; step++) {
        replicas.get(random.nextInt(SIZES.size())).readAndWrite(random);
        if (!background.isEmpty() && random.nextBoolean()) {
          background.remove().run();
        }
      }
      int victim = random.nextInt(SIZES.size());
      if (random.nextInt(20) == 0) {
        replicas.get(victim).reopen();
      } else if (random.nextInt(200) == 0) {
        replicas.get(victim).delete();
        replicas.set(victim, new Replica(SIZES.get(victim)));
      }
    }

    assertThat(resizes).isGreaterThan(20);
  }
}
