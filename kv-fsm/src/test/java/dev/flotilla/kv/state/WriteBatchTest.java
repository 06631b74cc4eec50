package dev.flotilla.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.MeasuredEngine;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.raft.env.SimulatedDisk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteBatchTest {
  private final byte[] key = {0, 1, 2};
  private final KvEngine engine =
      new WriteBackEngine(
          new InMemoryEngine(new SimulatedDisk(), "state"),
          Runnable::run,
          8 << 10,
          RecordKeys.EXPIRY);
  private final WriteBatch batch = new WriteBatch(engine);

  @Test
  void aRecordIsShortLivedOnlyInTheBatchThatCreatesIt() {
    batch.putShortLived(key, new byte[] {1});
    assertThat(batch.isShortLived(key)).isTrue();
    batch.commit();
    engine.flush();

    batch.delete(key);
    batch.commit();
    assertThat(engine.get(key)).isNull();
  }

  @Test
  void scansSeeEarlierAndLaterChangesInOrderButNoneThatWereRolledBack() {
    batch.put(new byte[] {0, 1, 5}, new byte[] {5});
    batch.put(key, new byte[] {2});
    assertThat(scannedValues()).containsExactly(2, 5);

    batch.setSavepoint();
    batch.delete(key);
    batch.put(new byte[] {0, 1, 3}, new byte[] {3});
    assertThat(scannedValues()).containsExactly(3, 5);

    batch.rollback();
    assertThat(scannedValues()).containsExactly(2, 5);
    batch.commit();
    assertThat(scannedValues()).containsExactly(2, 5);
  }

  private List<Integer> scannedValues() {
    List<Integer> values = new ArrayList<>();
    batch.scanArea(key, null, (_, value) -> values.add((int) value[0]));
    return values;
  }

  @Test
  void aBatchThatSpillsAgreesWithAMap() {
    MeasuredEngine measured = new MeasuredEngine(engine, /* maxBatchBytes= */ 1_000);

    compareWithAMap(new WriteBatch(measured), 50_000);

    assertThat(measured.openedScratchStores()).isGreaterThan(1_000);
    assertThat(measured.openScratchStores()).isZero();
  }

  @Test
  void aBatchThatSpillsIntoRocksDbAgreesWithAMap(@TempDir Path root) {
    try (RocksDbResources resources = new RocksDbResources();
        KvEngine rocks =
            new WriteBackEngine(
                new RocksDbEngine(root, "state", resources),
                Runnable::run,
                8 << 10,
                RecordKeys.EXPIRY)) {
      compareWithAMap(new WriteBatch(MeasuredEngine.withOwnScratch(rocks, 1_000)), 200);
    }
    assertThat(root.resolve("state").toFile().list()).containsOnly("ACTIVE", "db-1");
  }

  @Test
  void aCrashKeepsAllOfASpilledBatchOrNothing(@TempDir Path root) {
    try (RocksDbResources resources = new RocksDbResources()) {
      for (boolean commits : new boolean[] {false, true}) {
        try (KvEngine rocks = new RocksDbEngine(root, "state", resources)) {
          WriteBatch large = new WriteBatch(MeasuredEngine.withOwnScratch(rocks, 1_000));
          for (int i = 0; i < 100; i++) {
            large.put(new byte[] {0, 1, (byte) i}, new byte[0]);
          }
          if (commits) {
            large.commit();
          } else {
            large.discard();
          }
        }
        try (KvEngine reopened = new RocksDbEngine(root, "state", resources)) {
          List<byte[]> found = new ArrayList<>();
          reopened.scan(new byte[0], (each, _) -> found.add(each));
          assertThat(found).hasSize(commits ? 100 : 0);
        }
      }
    }
  }

  private static void compareWithAMap(WriteBatch small, int steps) {
    SplittableRandom random = new SplittableRandom(1);
    TreeMap<Integer, Integer> model = new TreeMap<>();
    TreeMap<Integer, Integer> saved = new TreeMap<>();
    small.setSavepoint();
    for (int step = 0; step < steps; step++) {
      int number = random.nextInt(30);
      byte[] each = {0, 1, (byte) number};
      byte[] value = {(byte) random.nextInt(100)};
      int choice = random.nextInt(100);
      if (choice < 45) {
        if (model.put(number, (int) value[0]) == null && random.nextBoolean()) {
          small.putShortLived(each, value);
        } else {
          small.put(each, value);
        }
      } else if (choice < 75) {
        small.delete(each);
        model.remove(number);
      } else if (choice < 80) {
        small.rollback();
        model = new TreeMap<>(saved);
      } else if (choice < 88) {
        if (choice < 82) {
          small.commit();
        }
        small.setSavepoint();
        saved = new TreeMap<>(model);
      } else {
        List<Integer> values = new ArrayList<>();
        small.scanArea(
            each, new byte[] {0, 1, (byte) (number + 9)}, (_, found) -> values.add((int) found[0]));
        assertThat(values).isEqualTo(List.copyOf(model.subMap(number, number + 9).values()));
      }
      byte[] found = small.get(each);
      assertThat(found == null ? null : Integer.valueOf(found[0])).isEqualTo(model.get(number));
    }
    small.commit();
  }

  @Test
  void deletingARecordThatOneBatchDeletedAndRecreatedDoesNotRevealItsOldValue() {
    batch.put(key, new byte[] {1});
    batch.commit();

    batch.delete(key);
    batch.putShortLived(key, new byte[] {2});
    batch.commit();
    assertThat(engine.get(key)).isEqualTo(new byte[] {2});

    batch.delete(key);
    batch.commit();
    assertThat(engine.get(key)).isNull();
  }
}
