package dev.flotilla.kv.engine;

import dev.flotilla.bench.micro.MicroBenchmark;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/**
 * Measures {@link WriteBackCache}. The benchmark is in the same package because that class is
 * package-private. Keys are chosen uniformly, so most lookups miss the processor's caches.
 */
public class WriteBackCacheBenchmark extends MicroBenchmark {
  private static final int CAPACITY_BYTES = 128 << 20;

  /** A value plus its metadata: revisions and expiry time. */
  private static final int RECORD_BYTES = VALUE_BYTES + 24;

  /**
   * Keys are chosen before the measurement, to keep the random generator out of it. A power of two,
   * because {@link #nextKey} uses a mask.
   */
  private static final int SAMPLE_SIZE = 1 << 16;

  @Param("100000")
  int keys;

  private final WriteBackCache cache = new WriteBackCache(CAPACITY_BYTES);
  private final byte[] record = new byte[RECORD_BYTES];
  private final byte[][] present = new byte[SAMPLE_SIZE][];
  private final byte[][] absent = new byte[SAMPLE_SIZE][];
  private int next;

  @Setup
  public void fill() {
    for (int i = 0; i < keys; i++) {
      put(key("key-", i));
    }
    SplittableRandom random = new SplittableRandom(7);
    for (int i = 0; i < SAMPLE_SIZE; i++) {
      int number = random.nextInt(keys);
      present[i] = key("key-", number);
      absent[i] = key("not-", number);
    }
  }

  private static byte[] key(String prefix, int number) {
    return "%s%012d".formatted(prefix, number).getBytes(StandardCharsets.UTF_8);
  }

  @Benchmark
  public byte @Nullable [] hit() {
    return cache.get(nextKey(present));
  }

  @Benchmark
  public byte @Nullable [] miss() {
    return cache.get(nextKey(absent));
  }

  /** The new value has the same size, so the cache overwrites it in place. */
  @Benchmark
  public void replace() {
    put(nextKey(present));
  }

  private void put(byte[] key) {
    if (!cache.hasCapacityFor(2 * RECORD_BYTES)) {
      // Marks the records as written, because there is no store to flush them to.
      cache.freeze();
      cache.release();
    }
    cache.put(key, record);
  }

  private byte[] nextKey(byte[][] from) {
    next = (next + 1) & (SAMPLE_SIZE - 1);
    return from[next];
  }
}
