package dev.flotilla.kv.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.NoSpaceException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/** Tests that the write-back cache preserves the contract of the engine that it wraps. */
class WriteBackEngineTest extends SimulatedDiskContract {
  private static final int BYTES = 8 << 10;

  /** Keys from "k" upward are buffered in the sorted tree, which supports scans. */
  private static final int SCANNED_PREFIX = 'k' << 8;

  @Override
  KvEngine open() {
    return writeBack(new InMemoryEngine(disk, STORE));
  }

  private KvEngine writeBack(KvEngine engine) {
    return new WriteBackEngine(engine, drains(), BYTES, SCANNED_PREFIX);
  }

  /** Returns the executor that writes buffered records to the underlying engine. */
  Executor drains() {
    return Runnable::run;
  }

  @Test
  void aScanMissesNoBufferedRecordWhileItsVisitorReadsMoreThanTheCacheHolds() {
    KvEngine stored = new InMemoryEngine(new SimulatedDisk(), "elsewhere");
    for (int i = 0; i < 200; i++) {
      stored.write(new KvBatch().put(bytes("aa-" + i), new byte[100]));
    }
    try (KvEngine engine = writeBack(stored)) {
      for (int i = 0; i < 10; i++) {
        engine.write(new KvBatch().put(bytes("bb-" + i), bytes("new")));
      }
      Map<String, String> visited = new HashMap<>();

      engine.scan(
          bytes("bb-"),
          (key, value) -> {
            visited.put(new String(key, UTF_8), new String(value, UTF_8));
            for (int i = 0; i < 200; i++) {
              assertThat(engine.get(bytes("aa-" + i))).hasSize(100);
            }
            return true;
          });

      assertThat(visited.values()).hasSize(10).containsOnly("new");
    }
  }

  @Test
  void readsMatchAModelUnderRandomPutsDeletesAndOversizedBatches() {
    Random random = new Random(7);
    Map<String, byte[]> model = new HashMap<>();
    try (KvEngine engine = writeBack(new InMemoryEngine(new SimulatedDisk(), "elsewhere"))) {
      for (int round = 0; round < 20_000; round++) {
        String key = (random.nextBoolean() ? "key-" : "jey-") + random.nextInt(400);
        switch (random.nextInt(20)) {
          case 0, 1, 2, 3, 4 -> {
            byte[] value = new byte[random.nextInt(100) == 0 ? 500 : random.nextInt(60)];
            random.nextBytes(value);
            engine.write(new KvBatch().put(bytes(key), value));
            model.put(key, value);
          }
          case 5 -> {
            engine.write(new KvBatch().delete(bytes(key)));
            model.remove(key);
          }
          case 6 -> {
            if (round % 50 == 0) {
              // The batch exceeds the cache's capacity, so it bypasses the cache.
              KvBatch batch = new KvBatch().put(bytes("large"), new byte[BYTES]);
              for (String other : List.copyOf(model.keySet())) {
                if (other.compareTo("jey-2") >= 0 && other.compareTo("key-3") < 0) {
                  batch.delete(bytes(other));
                  model.remove(other);
                }
              }
              engine.write(batch);
            }
          }
          default -> assertThat(engine.get(bytes(key))).as(key).isEqualTo(model.get(key));
        }
      }
    }
  }

  @Test
  void closedEnginesReleaseTheirCachesWhileStillReferenced() {
    int cacheBytes = 64 << 20;
    List<KvEngine> closed = new ArrayList<>();
    // Together the caches exceed the heap, so the loop runs out of memory if they are retained.
    for (long total = 0; total < Runtime.getRuntime().maxMemory() * 3 / 2; total += cacheBytes) {
      KvEngine below = new InMemoryEngine(new SimulatedDisk(), "elsewhere");
      try (KvEngine engine = new WriteBackEngine(below, _ -> {}, cacheBytes, SCANNED_PREFIX)) {
        engine.write(new KvBatch().put(bytes("a"), bytes("value")));
        engine.flushAsync(() -> {});
        closed.add(engine);
      }
    }

    assertThat(closed)
        .allSatisfy(engine ->
            assertThatThrownBy(() -> engine.get(bytes("a"))).hasMessage("the store is closed"));
  }

  @Test
  void aWriteToAFullDiskHasNoEffectAndWritesResumeOnceThereIsSpace() {
    SimulatedDisk small = new SimulatedDisk();
    try (KvEngine engine = writeBack(new InMemoryEngine(small, "elsewhere", 1_000))) {
      small.setQuotaBytes(500);
      int accepted = 0;
      NoSpaceException refusal = null;
      while (refusal == null) {
        KvBatch batch =
            new KvBatch()
                .put(bytes("count"), bytes(Integer.toString(accepted + 1)))
                .put(bytes("last"), bytes(Integer.toString(accepted + 1)))
                .put(bytes("filling-" + accepted), new byte[100]);
        try {
          engine.write(batch);
          accepted++;
        } catch (NoSpaceException e) {
          refusal = e;
        }
        assertThat(accepted).as("accepted without room").isLessThan(1_000);
      }
      assertThat(engine.get(bytes("count"))).isEqualTo(bytes(Integer.toString(accepted)));
      assertThat(engine.get(bytes("last"))).isEqualTo(bytes(Integer.toString(accepted)));
      assertThat(engine.get(bytes("filling-" + accepted))).isNull();
      assertThatThrownBy(engine::flush).isInstanceOf(NoSpaceException.class);

      small.setQuotaBytes(1 << 20);
      engine.write(new KvBatch().put(bytes("count"), bytes("more")));
      engine.flush();
      for (int i = 0; i < accepted; i++) {
        assertThat(engine.get(bytes("filling-" + i))).hasSize(100);
      }
      assertThat(engine.get(bytes("count"))).isEqualTo(bytes("more"));
    }
  }

  /** H36: the underlying engine never exposes part of a write batch. */
  @Test
  void h36_theUnderlyingEngineNeverHoldsAPartialBatch() {
    KvEngine below = new InMemoryEngine(new SimulatedDisk(), "elsewhere");
    try (KvEngine engine = writeBack(below)) {
      Random random = new Random(36);
      int drained = 0;
      byte[] before = null;
      for (int i = 0; i < 3_000; i++) {
        byte[] mark = bytes(Integer.toString(i));
        engine.write(
            new KvBatch()
                .put(bytes("first"), mark)
                .put(bytes("jey-" + random.nextInt(100)), new byte[random.nextInt(80)])
                .put(bytes("zzz last"), mark));
        byte[] stands = below.get(bytes("first"));
        assertThat(below.get(bytes("zzz last"))).isEqualTo(stands);
        if (stands != null && !Arrays.equals(stands, before)) {
          drained++;
          before = stands;
        }
      }
      assertThat(drained).isBetween(30, 1_000);
    }
  }

  @Test
  void aWriteLargerThanTheMemoryGoesThrough() {
    KvEngine below = new InMemoryEngine(new SimulatedDisk(), "elsewhere");
    try (KvEngine engine = writeBack(below)) {
      engine.write(new KvBatch().put(bytes("a"), bytes("1")).put(bytes("z"), bytes("1")));
      engine.write(new KvBatch().put(bytes("a"), new byte[BYTES]).delete(bytes("z")));
      assertThat(below.get(bytes("a"))).hasSize(BYTES);
      assertThat(engine.get(bytes("a"))).hasSize(BYTES);
      assertThat(engine.get(bytes("z"))).isNull();
    }
  }

  /** Replaced values count as well: otherwise a few growing records could fill the memory. */
  @Test
  void growingRecordsOfTheTreeAreWrittenBeforeTheyExceedTheMemory() {
    KvEngine below = new InMemoryEngine(new SimulatedDisk(), "elsewhere");
    try (KvEngine engine = writeBack(below)) {
      for (int size = 1; size <= 300; size++) {
        for (char key = 'a'; key < 'u'; key++) {
          engine.write(new KvBatch().put(bytes("k" + key), new byte[size]));
        }
      }
      assertThat(below.get(bytes("ka"))).isNotNull();
    }
  }

  @Test
  void aFailureOfTheUnderlyingEngineFailsALaterWrite() {
    SimulatedDisk failing = new SimulatedDisk();
    try (KvEngine engine = writeBack(new InMemoryEngine(failing, "elsewhere", 100))) {
      engine.write(new KvBatch().put(bytes("a"), new byte[200]));
      engine.flush();
      failing.setFaults((operation, path) -> {
        throw new IOException("the disk is broken");
      });
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 1_000; i++) {
                  engine.write(new KvBatch().put(bytes("a" + i), new byte[200]));
                }
              })
          .isInstanceOf(EngineException.class);
    }
  }

  /** One record in the key range of the cache, and one in that of the tree. */
  private static KvBatch twoShortLivedRecords() {
    return new KvBatch()
        .putShortLived(bytes("aa"), bytes("1"))
        .putShortLived(bytes("zz"), bytes("2"));
  }

  private static KvBatch deletesOfBoth() {
    return new KvBatch().delete(bytes("aa")).delete(bytes("zz"));
  }

  private static List<String> recordsFrom(KvEngine engine, String from) {
    List<String> found = new ArrayList<>();
    engine.scan(bytes(from), (key, value) -> found.add(text(key) + "=" + text(value)));
    return found;
  }

  @Test
  void shortLivedRecordsThatAreDeletedInTimeLeaveNothingToWrite() {
    SimulatedDisk watched = new SimulatedDisk();
    try (KvEngine engine = writeBack(new InMemoryEngine(watched, "elsewhere"))) {
      engine.flush();
      List<String> touched = new ArrayList<>();
      watched.setFaults((operation, path) -> touched.add(operation + " " + path));
      for (int i = 0; i < 100; i++) {
        engine.write(twoShortLivedRecords());
        assertThat(engine.get(bytes("aa"))).isEqualTo(bytes("1"));
        engine.write(deletesOfBoth());
        assertThat(engine.get(bytes("aa"))).isNull();
      }
      engine.flush();
      // Even a tombstone would make the engine below write a new image.
      assertThat(touched).isEmpty();
    }
  }

  @Test
  void aFlushWritesShortLivedRecordsAndTheirDeletesFollow() {
    KvEngine below = new InMemoryEngine(new SimulatedDisk(), "elsewhere");
    try (KvEngine engine = writeBack(below)) {
      engine.write(twoShortLivedRecords());
      engine.flush();
      assertThat(recordsFrom(below, "")).containsExactly("aa=1", "zz=2");
      engine.write(deletesOfBoth());
      engine.flush();
      assertThat(recordsFrom(below, "")).isEmpty();
    }
  }

  @Test
  void scansSeeShortLivedRecordsUntilTheyAreDeleted() {
    try (KvEngine engine = writeBack(new InMemoryEngine(disk, "elsewhere"))) {
      engine.write(twoShortLivedRecords());
      assertThat(recordsFrom(engine, "zz")).containsExactly("zz=2");
      assertThat(recordsFrom(engine, "")).containsExactly("aa=1", "zz=2");
      engine.write(deletesOfBoth());
      assertThat(recordsFrom(engine, "")).isEmpty();
    }
  }

  @Test
  void anOverwrittenShortLivedRecordDoesNotComeBack() {
    try (KvEngine engine = writeBack(new InMemoryEngine(disk, "elsewhere"))) {
      engine.write(twoShortLivedRecords());
      engine.write(new KvBatch().put(bytes("aa"), bytes("3")));
      assertThat(engine.get(bytes("aa"))).isEqualTo(bytes("3"));
      assertThat(recordsFrom(engine, "")).containsExactly("aa=3", "zz=2");
    }
  }

  @Test
  void aCheckpointHasShortLivedRecordsAndItsInstallDropsLaterOnes() throws IOException {
    try (KvEngine engine = writeBack(new InMemoryEngine(disk, "elsewhere"))) {
      String folder = emptyFolder("checkpoint");
      engine.write(twoShortLivedRecords());
      engine.checkpoint(folder);
      engine.write(deletesOfBoth().putShortLived(bytes("later"), bytes("3")));
      engine.install(folder);
      assertThat(recordsFrom(engine, "")).containsExactly("aa=1", "zz=2");
    }
  }

  @Test
  void randomOperationsWithShortLivedRecordsMatchAModel() {
    Random random = new Random(70);
    NavigableMap<String, String> model = new TreeMap<>();
    KvEngine below = new InMemoryEngine(new SimulatedDisk(), "elsewhere");
    try (KvEngine engine = writeBack(below)) {
      for (int round = 0; round < 5_000; round++) {
        String key = (random.nextBoolean() ? "a" : "z") + random.nextInt(6);
        int choice = random.nextInt(40);
        if (choice == 0) {
          engine.flush();
          assertThat(recordsFrom(below, "")).isEqualTo(recordsOf(model));
        } else if (choice < 3) {
          assertThat(recordsFrom(engine, key)).isEqualTo(recordsOf(model.tailMap(key)));
        } else if (choice < 20) {
          engine.write(new KvBatch().delete(bytes(key)));
          model.remove(key);
        } else {
          // A value as large as the cache's capacity bypasses the cache.
          String value = round + "x".repeat(choice == 20 ? BYTES : random.nextInt(100));
          engine.write(
              model.put(key, value) == null
                  ? new KvBatch().putShortLived(bytes(key), bytes(value))
                  : new KvBatch().put(bytes(key), bytes(value)));
        }
        byte[] found = engine.get(bytes(key));
        String actual = found == null ? null : text(found);
        assertThat(actual).as("%s in round %d", key, round).isEqualTo(model.get(key));
      }
    }
  }

  private static List<String> recordsOf(Map<String, String> model) {
    return model.entrySet().stream().map(each -> each.getKey() + "=" + each.getValue()).toList();
  }
}
