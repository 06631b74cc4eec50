package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.flotilla.raft.env.FileTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damage would make the next start discard the state, which may be a group's only one. */
final class RocksDbScratchTest {
  private static final byte[] KEY = {1, 2};

  @AutoClose private final RocksDbResources resources = new RocksDbResources();
  @TempDir private Path root;

  @Test
  void aLostScratchStoreIsNoDamageToTheState() {
    try (KvEngine engine = new RocksDbEngine(root, "state", resources);
        KvEngine scratch = engine.openScratch()) {
      scratch.write(new KvBatch().put(KEY, KEY));
      delete("state/spill-1");

      assertFailsWithoutDamage(scratch::flush);
    }
  }

  @Test
  void aLostTableOfAnIngestionIsNoDamageToTheState() {
    KvEngine.KvWrites writes =
        new KvEngine.KvWrites() {
          @Override
          public boolean isEmpty() {
            return false;
          }

          @Override
          public void replay(BiConsumer<byte[], byte[]> sink) {
            sink.accept(KEY, KEY);
            delete("state/ingest");
          }
        };
    try (KvEngine engine = new RocksDbEngine(root, "state", resources)) {
      assertFailsWithoutDamage(() -> engine.ingest(writes));
    }
  }

  private void delete(String directory) {
    try {
      FileTree.delete(root.resolve(directory));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void assertFailsWithoutDamage(Runnable call) {
    assertThatExceptionOfType(EngineException.class)
        .isThrownBy(call::run)
        .matches(failure -> !failure.isDamage(), "is no damage");
  }
}
