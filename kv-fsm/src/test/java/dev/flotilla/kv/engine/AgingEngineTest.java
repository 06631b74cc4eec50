package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;

/** Tests the cost of deleted records in scan steps and disk space. */
final class AgingEngineTest {
  private static final int CACHE_BYTES = 1 << 20;
  private static final int MEGABYTE = 1 << 20;

  @TempDir private Path root;
  private final RocksDbResources resources = new RocksDbResources();
  private final Random random = new Random(1);
  private RocksDbEngine store;
  private KvEngine engine;

  @BeforeEach
  void open() {
    store = new RocksDbEngine(root, "state", resources);
    engine = new WriteBackEngine(store, Runnable::run, CACHE_BYTES, 'k' << 8);
  }

  @AfterEach
  void close() {
    engine.close();
    resources.close();
  }

  private static byte[] key(String prefix, int number) {
    return "%s%06d".formatted(prefix, number).getBytes(StandardCharsets.UTF_8);
  }

  private void put(String prefix, int from, int to, int valueBytes) {
    for (int i = from; i < to; i++) {
      byte[] value = new byte[valueBytes];
      random.nextBytes(value);
      engine.write(new KvBatch().put(key(prefix, i), value));
    }
  }

  private void delete(String prefix, int from, int to, int valueBytes) {
    for (int i = from; i < to; i++) {
      engine.write(new KvBatch().delete(key(prefix, i)));
      engine.recordFreedBytes(valueBytes);
    }
  }

  /** Reads the first keys of a prefix, and returns the steps that this took. */
  private long read(String prefix, int limit, int expected) {
    long before = engine.usage().readSteps();
    List<byte[]> keys = new ArrayList<>();
    engine.scan(
        key(prefix, 0), key(prefix, 999_999), (key, _) -> keys.add(key) && keys.size() < limit);
    assertThat(keys).hasSize(expected);
    return engine.usage().readSteps() - before;
  }

  private long diskBytes() throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }

  @Test
  void aScanReadsNoTombstonesBeyondItsUpperBound() {
    put("l", 0, 10, 1);
    put("m", 0, 5_000, 1);
    engine.flush();
    delete("m", 0, 5_000, 1);
    engine.flush();

    assertThat(read("l", 100, 10)).isLessThan(20);
    assertThat(read("m", 100, 0)).as("the markers are counted").isGreaterThanOrEqualTo(5_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "q"}) // in the cache, and in the tree
  void theHeadOfAQueueCostsTheSameHoweverManyKeysHaveGone(String queue) {
    put(queue, 0, 100, 1);
    long worst = 0;
    for (int i = 0; i < 3_000; i++) {
      put(queue, i + 100, i + 101, 1);
      delete(queue, i, i + 1, 1);
      if (i % 700 == 0) {
        engine.flush();
      }
      worst = Math.max(worst, read(queue, 1, 1));
    }

    assertThat(worst).isLessThan(100);
  }

  @Test
  void thePrefixOfABusyLockCostsTheSameHoweverManyWaitersHaveGone() {
    put("lock", 500_000, 500_001, 1);
    long steps = 0;
    for (int i = 0; i < 3_000; i++) {
      int waiter = random.nextInt(400_000) + (i % 2) * 500_001;
      put("lock", waiter, waiter + 1, 1);
      steps = read("lock", 100, 2);
      delete("lock", waiter, waiter + 1, 1);
    }

    assertThat(steps).isLessThan(50);
  }

  @Test
  void scansSeeEveryWriteIntoARangeThatTheyJumpOver() {
    NavigableSet<Integer> model = new TreeSet<>();
    for (int round = 0; round < 1_500; round++) {
      String prefix = "jk".substring(round / 750, round / 750 + 1);
      if (round == 750) {
        model.clear();
      }
      int from = random.nextInt(2_000);
      int to = from + (random.nextInt(4) == 0 ? random.nextInt(300) : 1);
      if (random.nextInt(3) == 0) {
        put(prefix, from, to, 1);
        IntStream.range(from, to).forEach(model::add);
      } else {
        delete(prefix, from, to, 1);
        model.subSet(from, to).clear();
      }
      int start = random.nextInt(2_000);
      int end = start + random.nextInt(1_000);
      int limit = 1 + random.nextInt(200);
      List<byte[]> seen = new ArrayList<>();
      engine.scan(
          key(prefix, start), key(prefix, end), (key, _) -> seen.add(key) && seen.size() < limit);
      assertThat(seen.toArray())
          .isEqualTo(
              model.subSet(start, end).stream().limit(limit).map(i -> key(prefix, i)).toArray());
    }
  }

  @Test
  void anIdleEngineGivesBackTheSpaceOfDeletedRecords() throws IOException {
    put("small", 0, 2_000, 100);
    put("large", 0, 24, MEGABYTE);
    engine.flush();
    resources.reclaimSpace();
    assertThat(diskBytes()).isGreaterThan(23L * MEGABYTE);

    delete("large", 0, 24, MEGABYTE);
    resources.reclaimSpace();

    assertThat(diskBytes()).isLessThan(MEGABYTE);
    read("small", 5_000, 2_000);
  }

  @Test
  void blocksOfDeletedTablesLeaveTheCache() {
    int liveKeys = 1_000;
    int valueBytes = 2_000;
    for (int round = 0; round < 6; round++) {
      put("live", 0, liveKeys, valueBytes);
      engine.flush();
      engine.reclaimSpace();
      resources.reclaimRequestedSpace();
      read("live", liveKeys, liveKeys);
    }

    long liveBytes = (long) liveKeys * valueBytes;
    assertThat(resources.cache().getUsage()).isStrictlyBetween(liveBytes / 2, 2 * liveBytes);
  }

  @Test
  void spaceThatWasFreedBeforeARestartIsGivenBack() throws IOException {
    put("large", 0, 12, MEGABYTE);
    engine.flush();
    resources.reclaimSpace();
    delete("large", 0, 12, MEGABYTE);
    engine.flush();
    engine.close();
    open();

    resources.reclaimSpace();

    assertThat(diskBytes()).isLessThan(MEGABYTE);
  }

  @Test
  void aLargeDatabaseIsNotRewrittenRightAfterARestart() throws IOException {
    put("large", 0, 20, MEGABYTE);
    engine.flush();
    delete("large", 0, 20, MEGABYTE);
    engine.flush();
    engine.close();
    open();

    for (int run = 0; run < RocksDbReclaimer.STARTUP_RUNS; run++) {
      resources.reclaimSpace();
    }
    assertThat(diskBytes()).isGreaterThan(20L * MEGABYTE);

    resources.reclaimSpace();
    assertThat(diskBytes()).isLessThan(MEGABYTE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"clients recover", "time passes", "an operator asks"})
  void aRewriteWaitsWhileClientsAreDelayedUntil(String end) throws IOException {
    put("large", 0, 20, MEGABYTE);
    engine.flush();
    delete("large", 0, 20, MEGABYTE);
    engine.flush();
    double[] share = {0.1};
    try (Closeable _ = resources.obey(() -> share[0])) {
      int runs = end.equals("time passes") ? RocksDbReclaimer.MAX_POSTPONED_RUNS : 2;
      for (int run = 0; run < runs; run++) {
        resources.reclaimSpace();
      }
      assertThat(diskBytes()).isGreaterThan(20L * MEGABYTE);

      share[0] = end.equals("clients recover") ? 1 : share[0];
      if (end.equals("an operator asks")) {
        engine.reclaimSpace();
      }
      resources.reclaimSpace();

      assertThat(diskBytes()).isLessThan(MEGABYTE);
    }
  }

  /** RocksDB counts the records of only twenty tables when it opens a database. */
  @Test
  @Timeout(60)
  void aFewDeletesBeforeARestartCauseNoRewriteOfManyTables() throws RocksDBException {
    for (int table = 0; table < 79; table++) {
      put("a", 100 * table, 100 * table + 100, 1_000);
      engine.flush();
    }
    delete("a", 0, 50, 1_000);
    engine.flush();
    // Tables that a slow compaction has left in level 0 would count as overwrites.
    while (store.isCompacting() && !Thread.currentThread().isInterrupted()) {
      Thread.yield();
    }
    engine.close();
    open();

    resources.reclaimSpace();

    assertThat(engine.usage().writeStats().writtenBytes()).isLessThan(4L * MEGABYTE);
  }

  @Test
  void aLittleSpaceIsGivenBackOnlyOnRequest() throws IOException {
    put("large", 0, 12, MEGABYTE);
    engine.flush();
    resources.reclaimSpace();
    delete("large", 0, 2, MEGABYTE);
    resources.reclaimSpace();
    assertThat(diskBytes()).isGreaterThan(12L * MEGABYTE);

    engine.reclaimSpace();
    assertThat(engine.usage().reclaiming()).isTrue();
    resources.reclaimRequestedSpace();

    assertThat(engine.usage().reclaiming()).isFalse();
    assertThat(diskBytes()).isLessThan(11L * MEGABYTE);
    assertThat(engine.usage().diskBytes()).isBetween(10L * MEGABYTE, diskBytes());
  }

  @Test
  void aRequestForSpaceLeavesTheBufferedDeletesToAnotherThread() throws IOException {
    put("large", 0, 12, MEGABYTE);
    engine.flush();
    engine.close();
    List<Runnable> otherThread = new ArrayList<>();
    engine =
        new WriteBackEngine(
            new RocksDbEngine(root, "state", resources), otherThread::add, CACHE_BYTES, 'k' << 8);
    delete("large", 0, 2, /* valueBytes= */ 0);

    engine.reclaimSpace();
    resources.reclaimRequestedSpace();
    assertThat(diskBytes()).isGreaterThan(12L * MEGABYTE);
    assertThat(engine.usage().reclaiming()).isTrue();
    assertThat(engine.hasDeferredWrite()).as("an idle group runs a dropped task").isTrue();

    otherThread.forEach(Runnable::run);
    resources.reclaimRequestedSpace();
    assertThat(diskBytes()).isLessThan(11L * MEGABYTE);
    assertThat(engine.usage().reclaiming()).isFalse();
  }

  @Test
  void overwritesSoonAfterARewriteAreReclaimedOnlyAfterTheCooldown() throws IOException {
    for (int round = 0; round < 2; round++) {
      put("large", 0, 4, MEGABYTE);
      engine.flush();
      resources.reclaimSpace();
    }
    assertThat(diskBytes()).isGreaterThan(8L * MEGABYTE);

    for (int run = 0; run < RocksDbReclaimer.COOLDOWN_RUNS; run++) {
      resources.reclaimSpace();
    }
    assertThat(diskBytes()).isLessThan(5L * MEGABYTE);
  }
}
