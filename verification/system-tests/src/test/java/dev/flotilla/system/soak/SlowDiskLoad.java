package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.HostTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** A bulk load over one connection, while every fsync of every node takes 20 ms longer. */
final class SlowDiskLoad {
  private static final int KEYS = 50_000;
  private static final int PIPELINE = 1_000;
  private static final String PADDING = "x".repeat(250);

  private final Path library;
  private final Path flag;

  SlowDiskLoad(Path folder) {
    library = folder.resolve("slow-syncs.so");
    flag = folder.resolve("slow-syncs");
    HostTools.run("cc", "-shared", "-fPIC", "-o", library.toString(), "src/test/c/slow-syncs.c");
  }

  /** The environment variables that the nodes need. */
  Map<String, String> variables() {
    return Map.of("LD_PRELOAD", library.toString(), "SLOW_SYNCS", flag.toString());
  }

  /** Loads a database, reads every key back, and flushes the database. */
  void run(String address) throws IOException {
    try (CheckedRedis redis = CheckedRedis.open(address, "SELECT 2")) {
      Files.createFile(flag);
      try {
        load(redis);
        assertThat(flag).as("the record of delayed fsyncs").isNotEmptyFile();
      } finally {
        Files.delete(flag);
      }
      verify(redis);
      assertThat(redis.call("FLUSHDB")).isEqualTo("+OK");
    }
  }

  private static void load(CheckedRedis redis) throws IOException {
    for (int first = 0; first < KEYS; first += PIPELINE) {
      for (int key = first; key < first + PIPELINE; key++) {
        redis.send("SET page:" + key + " " + key + PADDING);
      }
      for (int i = 0; i < PIPELINE; i++) {
        assertThat(redis.read()).isEqualTo("+OK");
      }
    }
  }

  private static void verify(CheckedRedis redis) throws IOException {
    assertThat(redis.call("DBSIZE")).isEqualTo(":" + KEYS);
    for (int first = 0; first < KEYS; first += PIPELINE) {
      for (int key = first; key < first + PIPELINE; key++) {
        redis.send("GET page:" + key);
      }
      for (int key = first; key < first + PIPELINE; key++) {
        assertThat(CheckedRedis.lastWord(redis.read())).isEqualTo(key + PADDING);
      }
    }
  }
}
