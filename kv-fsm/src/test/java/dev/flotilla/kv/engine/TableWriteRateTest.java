package dev.flotilla.kv.engine;

import static dev.flotilla.kv.engine.TableWriteRate.LEAST_BYTES_PER_SECOND;
import static dev.flotilla.kv.engine.TableWriteRate.UNLIMITED_BYTES_PER_SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RocksDB's writes are limited only in bursts, and only while nobody waits for them. */
final class TableWriteRateTest {
  private static final long INTERVALS_PER_SECOND = 1_000 / TableWriteRate.INTERVAL.toMillis();
  private static final long DISK_BYTES_PER_SECOND = 500 << 20;

  private long limit;
  private long totalBytes;
  private final TableWriteRate rate = new TableWriteRate(newLimit -> limit = newLimit);

  private void write(int seconds, long wantedPerSecond) {
    for (long i = 0; i < seconds * INTERVALS_PER_SECOND; i++) {
      totalBytes += Math.min(limit, wantedPerSecond) / INTERVALS_PER_SECOND;
      rate.adjust(totalBytes);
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
