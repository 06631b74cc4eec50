package dev.flotilla.simulation;

import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.ReadPool;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.kv.record.DataRecord.PartsId;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.simulation.BystanderCluster.Costs;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Violation;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * Runs that bound what a write-back cache leaves to a restart and to other threads. Each throws a
 * {@link Violation} if a bound is exceeded.
 */
public final class WriteBackRuns {
  /** The cache never fills, which would also cause a write-back. */
  private static final int CACHE_BYTES = 16 << 20;

  private static final byte[] COUNTER = {0, 0};

  private final Queue<Runnable> otherThreads = new ArrayDeque<>();
  private final KvEngine store;
  private final KvEngine cache;
  private long nowNanos;
  private long readNanos;

  private record Count(int writes) implements KvEngine.KvWrites {
    @Override
    public boolean isEmpty() {
      return false;
    }

    @Override
    public void replay(BiConsumer<byte[], byte[]> sink) {
      sink.accept(COUNTER, bytesOf(writes));
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Batch(List<byte[]> keys, byte[] value) implements KvEngine.KvWrites {
    @Override
    public boolean isEmpty() {
      return false;
    }

    @Override
    public void replay(BiConsumer<byte[], byte[]> sink) {
      keys.forEach(key -> sink.accept(key, value));
    }
  }

  private WriteBackRuns(long seed) {
    Host host = new BystanderCluster(seed, _ -> Costs.USUAL).world.host(1);
    store = new InMemoryEngine(host.disk(), "store");
    ReadPool reads =
        new ReadPool(
            otherThreads::add, () -> nowNanos += readNanos, KvStateMachine.PREFETCHABLE_KEYS);
    cache =
        new WriteBackEngine(
            store, otherThreads::add, reads, CACHE_BYTES, KvStateMachine.SCANNED_PREFIX);
  }

  /** A restart executes again what the store lacks, which takes longer if each write reads. */
  public static void replay(long seed) {
    new WriteBackRuns(seed).requireStoredWithin(/* maxWrites= */ 300_000, /* reads= */ false);
    new WriteBackRuns(seed).requireStoredWithin(/* maxWrites= */ 2_500, /* reads= */ true);
    int updates = new WriteBackRuns(seed).batchedWritesUntilStored(/* value= */ COUNTER);
    int deletes = new WriteBackRuns(seed).batchedWritesUntilStored(KvEngine.ABSENT);
    require(
        updates > 10_000 && updates < 20_000 && deletes < 2_500,
        "a write-back follows %d updates or %d deletes".formatted(updates, deletes));
  }

  private int batchedWritesUntilStored(byte[] value) {
    int writes = 0;
    while (otherThreads.isEmpty()) {
      List<byte[]> keys =
          IntStream.range(writes, writes + 32).mapToObj(WriteBackRuns::bytesOf).toList();
      keys.forEach(key -> {
        var _ = cache.get(key);
      });
      cache.write(new Batch(keys, value));
      writes += keys.size();
    }
    return writes;
  }

  private void requireStoredWithin(int maxWrites, boolean reads) {
    for (int writes = 1; writes <= 2 * maxWrites; writes++) {
      if (reads) {
        var _ = cache.get(bytesOf(writes));
      }
      cache.write(new Count(writes));
      while (!otherThreads.isEmpty()) {
        otherThreads.remove().run();
      }
      require(writes - storedWrites() <= maxWrites, "a restart would repeat too many writes");
    }
  }

  /** A checkpoint is handed to another thread, and a read from a fast disk is not. */
  public static void handOffs(long seed) {
    WriteBackRuns run = new WriteBackRuns(seed);
    var _ = run.cache.get(bytesOf(1));
    var _ = run.cache.prefetch(() -> List.of(bytesOf(2)));
    require(run.otherThreads.isEmpty(), "a fast read waits for the pool");
    run.cache.write(new Count(1));
    var _ = run.cache.startCheckpoint("checkpoint");
    require(run.storedWrites() == 0, "the apply thread writes a checkpoint's records");
    run = new WriteBackRuns(seed);
    run.cache.write(new Count(1));
    run.cache.reclaimSpace();
    require(run.storedWrites() == 0, "the apply thread writes before a defragmentation");
  }

  /** Rare slow reads need no pool, and fast ones share its threads. */
  public static void mostlyFastReads(long seed) {
    WriteBackRuns run = new WriteBackRuns(seed);
    run.readNanos = 1_000_000;
    for (int i = 0; i < 50_000; i++) {
      var _ = run.cache.get(bytesOf(i / 1_000));
    }
    require(!run.cache.readsAreSlow(), "the pool is used although nearly all keys are cached");
    for (int i = 100; !run.cache.readsAreSlow(); i++) {
      var _ = run.cache.get(bytesOf(i));
    }
    List<byte[]> keys = IntStream.range(1_000, 1_040).mapToObj(WriteBackRuns::bytesOf).toList();
    var _ = run.cache.prefetch(() -> keys);
    require(run.otherThreads.size() < keys.size() / 2, "each read wakes a thread");
    for (int i = 0; i < 5_000; i++) {
      var _ = run.cache.prefetch(() -> List.of(bytesOf(1)));
    }
    require(!run.cache.readsAreSlow(), "the pool stays in use although all keys are cached");
    new WriteBackRuns(seed).requireNoPoolWhileMostlyIdle();
    new WriteBackRuns(seed).requireNoPoolForPages();
    new WriteBackRuns(seed).requirePoolWhileCacheWarmsUp();
  }

  /** Each read that still reaches the disk would hold up the apply thread for 2 ms. */
  private void requirePoolWhileCacheWarmsUp() {
    readNanos = 2_000_000;
    for (int i = 0; !cache.readsAreSlow(); i++) {
      var _ = cache.get(bytesOf(i));
    }
    require(keepsPool(/* readsPerSlowRead= */ 25), "the pool is bypassed while the disk is in use");
    require(!keepsPool(/* readsPerSlowRead= */ 200), "the pool stays in use for a rare slow read");
  }

  private boolean keepsPool(int readsPerSlowRead) {
    for (int i = 0; i < 10_000 && cache.readsAreSlow(); i++) {
      readNanos = i % readsPerSlowRead == 0 ? 2_000_000 : 1_000;
      List<byte[]> keys = List.of(bytesOf(10_000 * readsPerSlowRead + i));
      var _ = cache.prefetch(() -> keys);
      otherThreads.remove().run();
    }
    return cache.readsAreSlow();
  }

  private void requireNoPoolForPages() {
    readNanos = 1_000_000;
    for (int page = 0; page < 100; page++) {
      var _ = cache.get(KeyCodec.part(/* slot= */ 0, new PartsId(1, 0), page));
    }
    require(!cache.readsAreSlow(), "the pool is used for pages, which it does not load");
  }

  /** Every read is slow, but ends long before the next request arrives. */
  private void requireNoPoolWhileMostlyIdle() {
    readNanos = 1_000_000;
    for (int i = 0; i < 100; i++) {
      var _ = cache.get(bytesOf(i));
      require(!cache.readsAreSlow(), "the pool is used although no request is held up");
      nowNanos += 10 * readNanos;
    }
  }

  private int storedWrites() {
    byte[] count = store.get(COUNTER);
    return count == null ? 0 : ByteBuffer.wrap(count).getInt();
  }

  private static byte[] bytesOf(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("clients do not notice maintenance", otherwise);
    }
  }
}
