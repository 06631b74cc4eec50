package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.proto.kv.v1.Command;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which writes make a replica rewrite its SST files. This matters because a backup must
 * upload rewritten files again.
 */
final class GarbageTest {
  private static final int KEYS = 400;

  @TempDir private Path root;
  private long seq;

  @Test
  void reclaimingSpaceRewritesTablesOnlyAfterOverwrites() {
    try (RocksDbResources resources = new RocksDbResources();
        KvReplica replica =
            new KvReplica(
                new WriteBackEngine(
                    new RocksDbEngine(root, "state", resources),
                    Runnable::run,
                    32 << 20,
                    KvStateMachine.SCANNED_PREFIX),
                new KvOptions(1, List.of(KvReplica.ALL_SLOTS)))) {
      replica.applyBytes(replica.machine.wake().orElseThrow().command());
      put(replica, "a");
      put(replica, "b");
      List<String> loaded = tables();
      resources.reclaimSpace();
      assertThat(tables()).hasSize(2).isEqualTo(loaded);
      long liveBytes = replica.engine.usage().diskBytes();

      put(replica, "a");
      put(replica, "b");
      resources.reclaimSpace();
      assertThat(tables()).doesNotContainAnyElementsOf(loaded);
      assertThat(replica.engine.usage().diskBytes()).isLessThan(liveBytes * 11 / 10);
    }
  }

  private void put(KvReplica replica, String prefix) {
    String value = "x".repeat(4_000);
    replica.applyEntry(
        IntStream.range(0, KEYS)
            .mapToObj(i -> Commands.from(1, ++seq, Commands.put(prefix + i, value)))
            .toArray(Command[]::new));
    replica.machine.flush();
  }

  private List<String> tables() {
    return Arrays.stream(root.resolve("state/db-1").toFile().list())
        .filter(name -> name.endsWith(".sst"))
        .sorted()
        .toList();
  }
}
