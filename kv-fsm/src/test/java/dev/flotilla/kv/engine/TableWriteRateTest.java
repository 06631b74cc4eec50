package dev.flotilla.kv.engine;

import static dev.flotilla.kv.engine.TableWriteRate.LEAST_BYTES_PER_SECOND;
import static dev.flotilla.kv.engine.TableWriteRate.UNLIMITED_BYTES_PER_SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RocksDB's writes are limited only in bursts, and only while nobody waits for them. */
final class TableWriteRateTest {
  private static final long INTERVALS_PER_SECOND = 1_000 / TableWriteRate.INTERVAL.toMillis();
  private static final long DISK_BYTES_PER_SECOND = 500 << 20;

  private long limit;
  private long totalBytes;
  private double share = 1;
  private final TableWriteRate rate = new TableWriteRate(newLimit -> limit = newLimit);

  private void write(int seconds, long wantedPerSecond) {
    for (long i = 0; i < seconds * INTERVALS_PER_SECOND; i++) {
      totalBytes += Math.min(limit, wantedPerSecond) / INTERVALS_PER_SECOND;
      rate.adjust(totalBytes, share);
    }
  }

  @Test
  void aBurstIsSpreadOutButABacklogGetsTheWholeDisk() {
    write(/* seconds= */ 1, 0);
    write(/* seconds= */ 1, DISK_BYTES_PER_SECOND);
    assertThat(totalBytes).isBetween(LEAST_BYTES_PER_SECOND, 2 * LEAST_BYTES_PER_SECOND);

    write(/* seconds= */ 3, DISK_BYTES_PER_SECOND);
    assertThat(limit).isGreaterThan(DISK_BYTES_PER_SECOND);

    write(/* seconds= */ 1, 0);
    assertThat(limit).isEqualTo(LEAST_BYTES_PER_SECOND);
  }

  @Test
  void delayedClientsLowerTheLimitUnlessAStateMachineHasJustWaited() {
    write(/* seconds= */ 1, DISK_BYTES_PER_SECOND);
    share = 0.25;
    write(/* seconds= */ 2, DISK_BYTES_PER_SECOND);
    assertThat(limit).isEqualTo(TableWriteRate.YIELDING_BYTES_PER_SECOND);

    rate.lift();
    write(/* seconds= */ 59, DISK_BYTES_PER_SECOND);
    assertThat(limit).isGreaterThan(DISK_BYTES_PER_SECOND);

    write(/* seconds= */ 3, DISK_BYTES_PER_SECOND);
    assertThat(limit).isEqualTo(TableWriteRate.YIELDING_BYTES_PER_SECOND);
  }

  @Test
  void onlyAFullCompactionYieldsToClients(@TempDir Path root)
      throws IOException, InterruptedException {
    assumeThat(root.toFile().getUsableSpace()).as("a full disk is urgent").isGreaterThan(2L << 30);
    try (RocksDbResources resources = new RocksDbResources();
        KvEngine engine = new RocksDbEngine(root, "state", resources);
        var _ = resources.obey(() -> 0.1)) {
      byte[] value = new byte[1 << 20];
      new Random(1).nextBytes(value);
      engine.write(new KvBatch().put(new byte[2], value));
      for (long i = 0; i < 2 * INTERVALS_PER_SECOND; i++) {
        resources.adjustWriteRate();
      }
      assertThat(resources.rateLimiter().getBytesPerSecond()).isEqualTo(LEAST_BYTES_PER_SECOND);

      // At this rate, the compaction cannot end before the next adjustment.
      resources.rateLimiter().setBytesPerSecond(1_000);
      engine.reclaimSpace();
      Thread compaction = Thread.ofPlatform().start(resources::reclaimRequestedSpace);
      while (compaction.isAlive() && resources.rateLimiter().getTotalRequests() == 0) {
        Thread.yield();
      }
      resources.adjustWriteRate();
      compaction.join();

      assertThat(resources.rateLimiter().getBytesPerSecond())
          .isEqualTo(TableWriteRate.YIELDING_BYTES_PER_SECOND);
    }
  }

  @Test
  void aStateMachineThatWaitsForItsFlushLiftsTheLimit(@TempDir Path root) {
    try (RocksDbResources resources = new RocksDbResources();
        KvEngine engine =
            new WriteBackEngine(
                new RocksDbEngine(root, "state", resources),
                /* executor= */ _ -> {},
                /* bytes= */ 8 << 10,
                /* scannedPrefix= */ 0)) {
      for (long i = 0; i < INTERVALS_PER_SECOND; i++) {
        resources.adjustWriteRate();
      }
      engine.write(new KvBatch().put(new byte[2], new byte[100]));
      engine.flushAsync(() -> {});
      assertThat(resources.rateLimiter().getBytesPerSecond()).isEqualTo(LEAST_BYTES_PER_SECOND);

      engine.finishDeferredWrite();

      assertThat(resources.rateLimiter().getBytesPerSecond()).isEqualTo(UNLIMITED_BYTES_PER_SECOND);
      engine.flush();
      assertThat(resources.rateLimiter().getTotalBytesThrough()).isPositive();
    }
  }
}
