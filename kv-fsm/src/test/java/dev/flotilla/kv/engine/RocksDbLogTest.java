package dev.flotilla.kv.engine;

import static dev.flotilla.kv.engine.KvEngineContract.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** After a crash, a store has a prefix of its writes, and as long a one as can be trusted. */
final class RocksDbLogTest {
  private static final int WRITES = 10;
  private static final int FLUSHED = 3;

  @TempDir private Path root;

  private static RocksDbResources resources(@Nullable String bootId) {
    return new RocksDbResources(RocksDbResources.Options.DEFAULT, bootId);
  }

  /** Closing an engine flushes nothing, so it leaves what a killed process would. */
  @BeforeEach
  void writeAndCrash() {
    try (RocksDbResources resources = resources("first");
        KvEngine engine = new RocksDbEngine(root, "state", resources)) {
      for (int i = 1; i <= WRITES; i++) {
        engine.write(
            new KvBatch()
                .put(bytes("key" + i), new byte[20_000])
                .put(bytes("count"), bytes("" + i)));
        if (i == FLUSHED) {
          engine.flush();
        }
      }
    }
  }

  /** Returns the number of writes that a restart finds, which must have no gap. */
  private int recoveredWrites(@Nullable String bootId) {
    try (RocksDbResources resources = resources(bootId);
        KvEngine engine = new RocksDbEngine(root, "state", resources)) {
      int count = Integer.parseInt(new String(engine.get(bytes("count")), StandardCharsets.UTF_8));
      assertThat(IntStream.rangeClosed(1, WRITES).filter(i -> engine.get(bytes("key" + i)) != null))
          .isEqualTo(IntStream.rangeClosed(1, count).boxed().toList());
      return count;
    }
  }

  private Path newestLog() throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList().getLast();
    }
  }

  @Test
  void aKilledProcessLosesNoWrite() {
    assertThat(recoveredWrites("first")).isEqualTo(WRITES);
  }

  @Test
  void largeRecordsBypassTheLogButManySmallOnesAfterThemDoNot() throws IOException {
    KvBatch small = new KvBatch().put(bytes("count"), bytes("" + (WRITES + 1)));
    for (int i = 0; i < RocksDbLog.MAX_BYPASSING_RECORDS; i++) {
      small.put(bytes("small" + i), new byte[1]);
    }
    try (RocksDbResources resources = resources("first");
        KvEngine engine = new RocksDbEngine(root, "state", resources)) {
      engine.write(new KvBatch().put(bytes("large"), new byte[1 << 20]));
      assertThat(newestLog()).isEmptyFile();
      engine.write(small);
    }

    try (RocksDbResources resources = resources("first");
        KvEngine engine = new RocksDbEngine(root, "state", resources)) {
      assertThat(engine.get(bytes("count"))).isEqualTo(bytes("" + (WRITES + 1)));
      assertThat(engine.get(bytes("large"))).hasSize(1 << 20);
    }
  }

  @Test
  void aLargeRecordThatStandsForManyWritesIsLogged() throws IOException {
    try (RocksDbResources resources = resources("first");
        KvEngine engine =
            new WriteBackEngine(
                new RocksDbEngine(root, "state", resources),
                Runnable::run,
                /* bytes= */ 8 << 20,
                /* scannedPrefix= */ 0)) {
      for (int i = 0; i < 1_000; i++) {
        engine.write(new KvBatch().put(bytes("hot"), new byte[300_000]));
      }
      engine.finishDeferredWrite();

      assertThat(newestLog()).isNotEmptyFile();
    }
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "second")
  void afterARestartOfTheMachineOnlyFlushedWritesCount(@Nullable String bootId) {
    assertThat(recoveredWrites(bootId)).isEqualTo(FLUSHED);
    assertThat(recoveredWrites("first")).isEqualTo(FLUSHED);
  }

  @Test
  void aDamagedLogEndsBeforeTheDamage() throws IOException {
    byte[] content = Files.readAllBytes(newestLog());
    Arrays.fill(content, 64 << 10, 96 << 10, (byte) 0);
    Files.write(newestLog(), content);

    assertThat(recoveredWrites("first")).isEqualTo(FLUSHED + 3);
  }

  @Test
  void aLaterFileIsIgnoredBecauseTheEarlierOneMayLackItsEnd() throws IOException {
    Path log = newestLog();
    Files.copy(log, log.resolveSibling("000099.log"));
    Files.write(log, new byte[0]);

    assertThat(recoveredWrites("first")).isEqualTo(FLUSHED);
  }

  @Test
  void onceAWriteBypassesTheLogLaterWritesBypassItUntilAFlush() throws IOException {
    Path directory = root.resolve("other");
    RocksDbLog log = new RocksDbLog(directory, "first");
    boolean withoutRoom = log.takesNextWrite(true); // a missing directory has no usable space
    Files.createDirectory(directory);
    boolean withRoomAgain = log.takesNextWrite(true);
    log.onFlushed();

    assertThat(List.of(withoutRoom, withRoomAgain, log.takesNextWrite(true)))
        .containsExactly(false, false, true);
  }
}
