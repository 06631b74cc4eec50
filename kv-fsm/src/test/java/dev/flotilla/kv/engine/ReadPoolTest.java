package dev.flotilla.kv.engine;

import static dev.flotilla.kv.engine.KvEngineContract.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.kv.SlowReads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Prefetching from RocksDB changes no result, and hides no damage. */
final class ReadPoolTest {
  private static final List<byte[]> KEYS =
      IntStream.range(100, 300).mapToObj(i -> bytes("a" + i)).toList();

  /** Too large for the cache, so that a write leaves nothing in it. */
  private static final int VALUE_BYTES = 8 << 10;

  private final RocksDbResources resources = new RocksDbResources();
  @TempDir private Path root;

  @AfterEach
  void close() {
    resources.close();
  }

  private KvEngine rocksDb() {
    return new RocksDbEngine(root, "state", resources);
  }

  private KvEngine cached() {
    return new WriteBackEngine(rocksDb(), Runnable::run, SlowReads.readPool(), 8 << 10, 'k' << 8);
  }

  private static byte[] value(int seed) {
    byte[] value = new byte[VALUE_BYTES];
    new SplittableRandom(seed).nextBytes(value);
    return value;
  }

  private static void fill(KvEngine engine, int seed) {
    KvBatch batch = new KvBatch();
    KEYS.forEach(key -> batch.put(key, value(seed)));
    engine.write(batch);
  }

  private static void announceAll(KvEngine engine) {
    for (int i = 0; i < 20; i++) {
      assertThat(engine.get(bytes("absent" + i))).isNull();
    }
    assertThat(engine.readsAreSlow()).isTrue();
    assertThat(engine.prefetch(() -> KEYS)).isCompleted();
  }

  private static void assertAllHave(KvEngine engine, int seed) {
    assertThat(KEYS).allSatisfy(key -> assertThat(engine.get(key)).isEqualTo(value(seed)));
  }

  @Test
  void aPoolThatAssumesSlowReadsPrefetchesUntilTheyHaveProvedFast() {
    AtomicLong tasks = new AtomicLong();
    ReadPool pool =
        new ReadPool(
            task -> {
              tasks.incrementAndGet();
              task.run();
            },
            () -> 0);
    pool.assumeSlowReads();
    try (KvEngine engine = new WriteBackEngine(rocksDb(), Runnable::run, pool, 8 << 10, 'k' << 8)) {
      fill(engine, 1);
      assertThat(engine.prefetch(() -> KEYS)).isCompleted();
      assertThat(tasks).hasPositiveValue();

      assertThat(engine.prefetch(() -> Collections.nCopies(ReadPool.HOLD_READS, bytes("absent"))))
          .isCompleted();
      assertThat(engine.readsAreSlow()).isFalse();
    }
  }

  @Test
  void thePoolIsNeededOnlyWhileReadsAreSlow() {
    long[] time = {0, ReadPool.SLOW_NANOS + 1};
    ReadPool pool = new ReadPool(Runnable::run, () -> time[0] += time[1]);
    try (KvEngine engine = rocksDb()) {
      KEYS.forEach(key -> pool.read(engine, key));
      assertThat(pool.isNeeded()).isTrue();

      time[1] = ReadPool.SLOW_NANOS;
      assertThat(pool.warm(engine, KEYS)).isDone();
      assertThat(pool.isNeeded()).as("after a short run of cache hits").isTrue();
      assertThat(pool.warm(engine, Collections.nCopies(ReadPool.HOLD_READS, bytes("a")))).isDone();
      assertThat(pool.isNeeded()).isFalse();
    }
  }

  @Test
  void readsThatAreSlowBecauseTheCoresAreBusyDoNotNeedThePool() {
    AtomicLong now = new AtomicLong();
    AtomicBoolean blocks = new AtomicBoolean();
    AtomicLong timesBlocked = new AtomicLong();
    ReadPool pool =
        new ReadPool(
            Runnable::run,
            () -> now.addAndGet(10 * ReadPool.SLOW_NANOS),
            () -> timesBlocked.addAndGet(blocks.get() ? 1 : 0),
            _ -> true);
    try (KvEngine engine = rocksDb()) {
      KEYS.forEach(key -> pool.read(engine, key));
      assertThat(pool.isNeeded()).as("while reads are preempted").isFalse();

      blocks.set(true);
      KEYS.forEach(key -> pool.read(engine, key));
      assertThat(pool.isNeeded()).as("while reads wait for the disk").isTrue();

      blocks.set(false);
      assertThat(pool.warm(engine, Collections.nCopies(ReadPool.HOLD_READS, bytes("a")))).isDone();
      assertThat(pool.isNeeded()).as("once the pool's own reads are only preempted").isFalse();
    }
  }

  @Test
  void slowReadsThatTakeLittleOfTheTimeStayOnTheCallingThread() {
    long readNanos = 2 * ReadPool.SLOW_NANOS;
    AtomicLong now = new AtomicLong();
    ReadPool pool = new ReadPool(Runnable::run, () -> now.getAndAdd(readNanos));
    try (KvEngine engine = rocksDb()) {
      for (byte[] key : KEYS) {
        var _ = pool.read(engine, key);
        now.addAndGet(5 * readNanos);
      }
      assertThat(pool.isNeeded()).as("with pauses between the reads").isFalse();

      KEYS.forEach(key -> pool.read(engine, key));
      assertThat(pool.isNeeded()).as("without pauses").isTrue();
    }
  }

  @Test
  void aPoolInUseStaysSoWhileTheCacheWarmsUp() {
    long slowNanos = TimeUnit.MILLISECONDS.toNanos(2);
    long[] time = {0, slowNanos};
    ReadPool pool = new ReadPool(Runnable::run, () -> time[0] += time[1]);
    try (KvEngine engine = rocksDb()) {
      KEYS.forEach(key -> pool.read(engine, key));
      for (int read = 0; read < 2 * ReadPool.HOLD_READS; read++) {
        time[1] = read % 25 == 0 ? slowNanos : 1_000;
        assertThat(pool.warm(engine, KEYS.subList(0, 1))).isDone();
      }
      assertThat(pool.isNeeded()).isTrue();
    }
  }

  @Test
  void rareReadsFromAVerySlowDiskNeedThePool() {
    long readNanos = TimeUnit.MILLISECONDS.toNanos(10);
    AtomicLong now = new AtomicLong();
    ReadPool pool = new ReadPool(Runnable::run, () -> now.getAndAdd(readNanos));
    try (KvEngine engine = rocksDb()) {
      for (byte[] key : KEYS) {
        var _ = pool.read(engine, key);
        now.addAndGet(TimeUnit.SECONDS.toNanos(1));
      }
      assertThat(pool.isNeeded()).isTrue();
    }
  }

  @Test
  void thePoolTurnsOffWhenTheWriteBackCacheHasEveryKey() {
    try (KvEngine engine = cached()) {
      announceAll(engine);
      engine.write(new KvBatch().put(bytes("a"), bytes("1")));

      var _ = engine.prefetch(() -> Collections.nCopies(ReadPool.HOLD_READS, bytes("a")));
      assertThat(engine.readsAreSlow()).isFalse();

      assertThat(engine.get(bytes("b"))).isNull();
      assertThat(engine.readsAreSlow()).as("after one more slow read").isTrue();
    }
  }

  @Test
  void readsThatOutliveTheirDatabaseDoNothing() {
    List<Runnable> queued = new ArrayList<>();
    CompletableFuture<?> warmed;
    try (KvEngine engine = rocksDb()) {
      fill(engine, 1);
      assertThat(engine.warm(KEYS.getFirst())).isEqualTo(VALUE_BYTES);
      warmed = SlowReads.readPool(queued::add).warm(engine, KEYS);
    }
    assertThat(warmed).isNotDone();

    queued.forEach(Runnable::run);

    assertThat(warmed).isCompleted();
  }

  @Test
  void aPrefetchRejectedByAFullPoolCompletesImmediately() {
    ReadPool full =
        SlowReads.readPool(_ -> {
          throw new RejectedExecutionException();
        });
    try (KvEngine engine = rocksDb()) {
      assertThat(full.warm(engine, KEYS)).isCompleted();
    }
  }

  @Test
  void aWriteReplacesPrefetchedValues() {
    try (KvEngine engine = cached()) {
      fill(engine, 1);
      announceAll(engine);

      fill(engine, 2);

      assertAllHave(engine, 2);
    }
  }

  @Test
  void aCheckpointInstallReplacesPrefetchedValues() throws IOException {
    try (KvEngine engine = cached()) {
      fill(engine, 1);
      Files.createDirectory(root.resolve("checkpoint"));
      engine.checkpoint("checkpoint");
      fill(engine, 2);
      announceAll(engine);

      engine.install("checkpoint");

      assertAllHave(engine, 1);
    }
  }

  @Test
  void aDamagedRecordIsNotTakenForAnAbsentOne() throws IOException {
    try (KvEngine engine = rocksDb()) {
      fill(engine, 1);
      engine.flush();
    }
    try (Stream<Path> files = Files.walk(root)) {
      Path table = files.filter(file -> file.toString().endsWith(".sst")).findAny().orElseThrow();
      byte[] content = Files.readAllBytes(table);
      content[10 * VALUE_BYTES + VALUE_BYTES / 2] ^= 1;
      Files.write(table, content);
    }

    try (KvEngine engine = cached()) {
      announceAll(engine);

      assertThatThrownBy(() -> engine.get(KEYS.get(10))).isInstanceOf(EngineException.class);
    }
  }

  @Test
  void noKeysAreAskedForWhileTheCacheHasEverything() {
    try (KvEngine engine = cached()) {
      engine.write(new KvBatch().put(bytes("a"), bytes("1")));
      for (int i = 0; i < 100; i++) {
        assertThat(engine.get(bytes("a"))).isEqualTo(bytes("1"));
      }
      List<String> asked = new ArrayList<>();

      var _ =
          engine.prefetch(() -> {
            asked.add("keys");
            return KEYS;
          });

      assertThat(asked).isEmpty();
    }
  }

  @Test
  void aRangeIsLoadedUpToItsEndOrTheLimit() {
    KvEngine.Range tenKeys = new KvEngine.Range(KEYS.get(10), KEYS.get(20));
    KvEngine engine = rocksDb();
    try (engine) {
      fill(engine, 1);
      assertThat(engine.warmRange(tenKeys, Integer.MAX_VALUE) / VALUE_BYTES).isEqualTo(10);
      assertThat(engine.warmRange(tenKeys, 3 * VALUE_BYTES) / VALUE_BYTES).isEqualTo(3);
    }
    assertThat(engine.warmRange(tenKeys, Integer.MAX_VALUE)).isZero();
  }
}
