package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

/** RocksDB flushes memtables and deletes files without delaying writes. */
@Timeout(60)
final class RocksDbBackgroundTest {
  private static final byte[] KEY = {1, 2};

  @AutoClose private final RocksDbResources resources = new RocksDbResources();
  private final List<String> durable = new ArrayList<>();
  @TempDir private Path root;

  private RocksDatabase create() throws Exception {
    return RocksDatabase.create(root, resources, /* staggerIndex= */ 0);
  }

  private static void put(RocksDatabase database, int bytes) throws RocksDBException {
    byte[] value = new byte[bytes];
    new SplittableRandom(bytes).nextBytes(value);
    database.db.put(database.nextWriteOptions(/* mayLog= */ false, 1, bytes), KEY, value);
  }

  @Test
  void writesContinueDuringAFlushWhichIsReportedOnlyOnceItEnds() throws Exception {
    try (RocksDatabase database = create()) {
      put(database, 1);
      database.db.pauseBackgroundWork();
      database.flushAsync(() -> durable.add("first"));
      put(database, 2);
      database.pollFlush();
      assertThat(durable).isEmpty();

      database.db.continueBackgroundWork();
      while (durable.isEmpty()) {
        Thread.onSpinWait();
        database.pollFlush();
      }
    }
    try (RocksDatabase restarted = RocksDatabase.openExisting(root, resources, 0)) {
      assertThat(restarted.db.get(KEY)).hasSize(1);
    }
  }

  @Test
  void flushesAreReportedOnceAndInOrder() throws Exception {
    try (RocksDatabase database = create()) {
      for (String name : List.of("first", "second")) {
        put(database, 1 << 20);
        database.flushAsync(() -> durable.add(name));
      }
      database.flush();
      assertThat(durable).containsExactly("first", "second");
      database.pollFlush();
      assertThat(durable).hasSize(2);
    }
  }

  @Test
  void aLargeDatabasePacesItsDeletionsUnlessItsSpaceIsRequested() throws Exception {
    try (RocksDatabase database = create()) {
      RocksDbReclaimer reclaimer = database.reclaimer;
      reclaimer.run(/* areClientsDelayed= */ false);
      assertThat(reclaimer.files.getDeleteRateBytesPerSecond()).isZero();

      put(database, (int) RocksDbReclaimer.MIN_PACED_BYTES);
      database.flush();
      reclaimer.run(/* areClientsDelayed= */ false);
      assertThat(reclaimer.files.getDeleteRateBytesPerSecond()).isPositive();

      reclaimer.requestCompaction();
      reclaimer.run(/* areClientsDelayed= */ false);
      assertThat(reclaimer.files.getDeleteRateBytesPerSecond()).isZero();
    }
  }
}
