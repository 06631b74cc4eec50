package dev.flotilla.kv.engine;

import static dev.flotilla.kv.engine.KvEngineContract.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reading ahead from RocksDB changes no result, and hides no damage. */
final class ReadAheadTest {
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
    return new WriteBackEngine(rocksDb(), Runnable::run, 8 << 10, 'k' << 8);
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
    for (int i = 0; i < ReadAhead.MIN_KEYS; i++) {
      assertThat(engine.get(bytes("absent" + i))).isNull();
    }
    engine.prefetch(() -> KEYS);
  }

  private static void assertAllHave(KvEngine engine, int seed) {
    assertThat(KEYS).allSatisfy(key -> assertThat(engine.get(key)).isEqualTo(value(seed)));
  }

  @Test
  void aMultiGetStopsAtItsLimit() {
    try (KvEngine engine = rocksDb()) {
      fill(engine, 1);
      engine.flush();
      List<byte[]> found = new ArrayList<>();

      engine.tryMultiGet(KEYS, (_, value) -> found.add(value));

      int limit = RocksDatabase.MULTI_GET_BYTES / VALUE_BYTES;
      assertThat(found).hasSizeBetween(limit, 2 * limit).containsOnly(value(1));
    }
  }

  @Test
  void keysBeyondThatLimitAreStillFound() {
    try (KvEngine engine = cached()) {
      fill(engine, 1);
      announceAll(engine);

      assertAllHave(engine, 1);
    }
  }

  @Test
  void aWriteReplacesWhatWasReadAhead() {
    try (KvEngine engine = cached()) {
      fill(engine, 1);
      announceAll(engine);

      fill(engine, 2);

      assertAllHave(engine, 2);
    }
  }

  @Test
  void soDoesAnInstall() throws IOException {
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

      engine.prefetch(() -> {
        asked.add("keys");
        return KEYS;
      });

      assertThat(asked).isEmpty();
    }
  }
}
