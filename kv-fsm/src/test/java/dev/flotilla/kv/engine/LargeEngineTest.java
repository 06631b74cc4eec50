package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What RocksDB reads and writes when its data outgrows its cache. */
final class LargeEngineTest {
  private static final int BLOCK_BYTES = 4 << 10;

  @TempDir private Path root;
  private final Random random = new Random(1);

  @Test
  @EnabledOnOs(OS.LINUX)
  void aReadOfDataBeyondTheCacheCostsOneBlock() throws IOException {
    long bytes = bytesPerRead(640 << 10, 0);
    assertThat(bytes).isBetween((long) BLOCK_BYTES / 2, BLOCK_BYTES * 5L / 4);
  }

  /**
   * Lookups of absent keys matter because every write first looks up the record that it replaces.
   */
  @Test
  @EnabledOnOs(OS.LINUX)
  void theSearchForANewKeyReadsAlmostNothing() throws IOException {
    assertThat(bytesPerRead(1 << 20, 1)).isLessThan(BLOCK_BYTES / 16);
  }

  /**
   * Stores even-numbered keys, and returns the mean file bytes read per lookup of a present ({@code
   * odd} is 0) or absent (1) key.
   */
  private long bytesPerRead(int cacheBytes, int odd) throws IOException {
    int keys = 100_000;
    int reads = 2_000;
    try (RocksDbResources resources = new RocksDbResources();
        KvEngine engine = new RocksDbEngine(root, "state", resources)) {
      KvBatch batch = new KvBatch();
      for (int i = 0; i < keys; i++) {
        batch.put(key(2 * i), value(32));
      }
      engine.write(batch);
      engine.flush();
    }
    var options = new RocksDbResources.Options(cacheBytes, 1 << 20, 256 << 10, 1, 1);
    try (RocksDbResources resources = new RocksDbResources(options);
        KvEngine engine = new RocksDbEngine(root, "state", resources)) {
      long before = bytesReadByThisThread();
      for (int i = 0; i < reads; i++) {
        byte[] found = engine.get(key(2 * random.nextInt(keys) + odd));
        assertThat(found == null).isEqualTo(odd == 1);
      }
      return (bytesReadByThisThread() - before) / reads;
    }
  }

  @Test
  void theReplicasOfAGroupCompactAtDifferentFlushes() {
    try (RocksDbResources resources = new RocksDbResources();
        KvEngine first = new RocksDbEngine(root, "first", resources, 0);
        KvEngine second = new RocksDbEngine(root, "second", resources, 1);
        KvEngine third = new RocksDbEngine(root, "third", resources, 2)) {
      List<KvEngine> replicas = List.of(first, second, third);

      flush(replicas, 11);
      awaitOneTable("second");
      assertThat(List.of(tables("first"), tables("third"))).containsOnly(11L);

      flush(replicas, 2);
      awaitOneTable("first");
      assertThat(List.of(tables("second"), tables("third"))).containsExactly(3L, 13L);
    }
  }

  @Test
  void trafficCountsFlushesAndCompactions() {
    int size = 1 << 20;
    try (RocksDbResources resources = new RocksDbResources();
        KvEngine engine = new RocksDbEngine(root, "state", resources)) {
      for (int i = 0; i < 2; i++) {
        engine.write(new KvBatch().put(key(0), value(size)));
        engine.flush();
      }
      resources.reclaimSpace();

      KvEngine.WriteStats traffic = engine.usage().writeStats();
      assertThat(traffic.receivedBytes()).isBetween(2L * size, 2L * size + 1_000);
      assertThat(traffic.writtenBytes()).isBetween(3L * size, 3L * size + 20_000);
    }
  }

  private void flush(List<KvEngine> replicas, int times) {
    for (int i = 0; i < times; i++) {
      for (KvEngine replica : replicas) {
        replica.write(new KvBatch().put(key(0), value(1)).put(key(1), value(1)));
        replica.flush();
      }
    }
  }

  private void awaitOneTable(String store) {
    long deadlineNanos = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    while (tables(store) != 1 && System.nanoTime() - deadlineNanos < 0) {
      LockSupport.parkNanos(1_000_000);
    }
    assertThat(tables(store)).isOne();
  }

  private long tables(String store) {
    File folder = root.resolve(store).resolve("db-1").toFile();
    return Arrays.stream(folder.list()).filter(name -> name.endsWith(".sst")).count();
  }

  private static long bytesReadByThisThread() throws IOException {
    String rchar = Files.readAllLines(Path.of("/proc/thread-self/io")).getFirst();
    return Long.parseLong(rchar.substring("rchar: ".length()));
  }

  private static byte[] key(int number) {
    return ("k" + (1_000_000 + number)).getBytes(StandardCharsets.UTF_8);
  }

  private byte[] value(int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    return value;
  }
}
