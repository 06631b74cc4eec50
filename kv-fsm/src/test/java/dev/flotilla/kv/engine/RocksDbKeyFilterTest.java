package dev.flotilla.kv.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The filter never hides a stored key, and spares RocksDB most lookups of absent ones. */
final class RocksDbKeyFilterTest {
  private static final int KEY_SPACE = 1 << 22;
  private static final int BATCH = 1_000;
  private static final int PROBES = 2_000;

  @TempDir private Path root;
  private final Random random = new Random(1);
  private final BitSet stored = new BitSet();
  private RocksDbResources resources;
  private RocksDbEngine engine;

  @BeforeEach
  void open() {
    resources = new RocksDbResources();
    engine = new RocksDbEngine(root, "state", resources);
  }

  @AfterEach
  void close() {
    engine.close();
    resources.close();
  }

  @Test
  void aGrowingStoreIsSparedMostLookups() {
    int passed = 0;
    for (int batch = 0; batch < 200; batch++) {
      passed += writeNewKeys();
      if (batch % 5 == 0) {
        assertNoKeyIsHidden();
      }
    }
    assertThat(passed).isLessThan(200 * BATCH / 10);
  }

  @Test
  void aReopenedStoreBuildsItsFilterWhileItIsWritten() {
    writeBatches(40);
    engine.flush();
    close();
    open();
    assertThat(passingShare()).isEqualTo(1);

    for (int batch = 0; batch < 20; batch++) {
      writeBatches(1);
      assertNoKeyIsHidden();
    }
    assertThat(passingShare()).isLessThan(0.05);
  }

  @Test
  void deletedKeysDoNotFillTheFilterForGood() {
    int passed = 0;
    for (int batch = 0; batch < 200; batch++) {
      passed = (batch == 150 ? 0 : passed) + writeNewKeys();
      KvBatch deletes = new KvBatch();
      stored.stream().forEach(number -> deletes.delete(key(number)));
      engine.write(deletes);
      stored.clear();
    }
    assertThat(passed).isLessThan(50 * BATCH / 4);
  }

  @Test
  void ingestedAndInstalledKeysAreFound() throws IOException {
    writeBatches(10);
    assertThat(passingShare()).isLessThan(0.05);
    KvBatch sorted = new KvBatch();
    for (int number = 0; number < BATCH; number++) {
      sorted.put(key(number), key(number));
      stored.set(number);
    }
    engine.ingest(sorted);
    assertNoKeyIsHidden();

    Files.createDirectory(root.resolve("checkpoint"));
    engine.checkpoint("checkpoint");
    BitSet checkpointed = (BitSet) stored.clone();
    engine.close();
    engine = new RocksDbEngine(root, "other", resources);
    stored.clear();
    writeBatches(10);
    assertThat(passingShare()).isLessThan(0.05);
    engine.install("checkpoint");
    stored.clear();
    stored.or(checkpointed);
    assertNoKeyIsHidden();
  }

  @Test
  void filtersStayWithinTheirMemoryAndGiveItBack() {
    int units = resources.keyFilterUnits.drainPermits();
    writeBatches(10);
    assertThat(passingShare()).isEqualTo(1);
    assertNoKeyIsHidden();

    resources.keyFilterUnits.release(units);
    writeBatches(10);
    assertThat(resources.keyFilterUnits.availablePermits()).isLessThan(units);
    engine.close();
    assertThat(resources.keyFilterUnits.availablePermits()).isEqualTo(units);
  }

  @Test
  void aScanThatEndsAtManyTombstonesHidesNoKey() {
    KvBatch deletes = new KvBatch();
    IntStream.rangeClosed(-150_000, -1).forEach(number -> deletes.delete(key(number)));
    engine.write(deletes);
    int units = resources.keyFilterUnits.availablePermits();

    writeBatches(5);
    assertThat(passingShare()).isEqualTo(1);
    assertThat(resources.keyFilterUnits.availablePermits()).isEqualTo(units);
    assertNoKeyIsHidden();
  }

  private void writeBatches(int count) {
    IntStream.range(0, count).forEach(_ -> writeNewKeys());
  }

  /** Reads each key first, as a state machine does. Returns how many reads reached RocksDB. */
  private int writeNewKeys() {
    KvBatch batch = new KvBatch();
    int passed = 0;
    for (int i = 0; i < BATCH; i++) {
      int number = stored.nextClearBit(random.nextInt(KEY_SPACE));
      passed += engine.mayContain(key(number)) ? 1 : 0;
      assertThat(engine.get(key(number))).isNull();
      batch.put(key(number), key(number));
      stored.set(number);
    }
    engine.write(batch);
    return passed;
  }

  private void assertNoKeyIsHidden() {
    assertThat(stored.stream().filter(number -> !engine.mayContain(key(number))).count()).isZero();
    int last = stored.length() - 1;
    assertThat(engine.get(key(last))).isEqualTo(key(last));
  }

  private double passingShare() {
    return IntStream.range(0, PROBES).filter(i -> engine.mayContain(key(2 * KEY_SPACE + i))).count()
        / (double) PROBES;
  }

  /** Numbers of the same length sort in their own order. */
  private static byte[] key(int number) {
    return Integer.toString(200_000_000 + number).getBytes(UTF_8);
  }
}
