package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;

/** While RocksDB stalls writes, calls wait, and the statistics say so at once. */
@Timeout(60)
final class RocksDbStallTest {
  private static final byte[] KEY = {1, 2};

  @AutoClose private final RocksDbResources resources = new RocksDbResources();
  @TempDir private Path root;

  @Test
  void aWriteWaits() throws Exception {
    assertWaits(engine -> engine.write(new KvBatch().put(KEY, KEY)));
  }

  @Test
  void aBackgroundFlushWaits() throws Exception {
    AtomicBoolean isDurable = new AtomicBoolean();
    assertWaits(engine -> engine.flushAsync(() -> isDurable.set(true)));
    assertThat(isDurable).isTrue();
  }

  private void assertWaits(Consumer<KvEngine> call) throws Exception {
    try (RocksDbEngine engine = new RocksDbEngine(root, "state", resources);
        FlushOptions async = new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
      RocksDB db = engine.database().db;
      db.pauseBackgroundWork();
      while (db.getLongProperty("rocksdb.is-write-stopped") == 0) {
        engine.write(new KvBatch().put(KEY, KEY));
        db.flush(async);
      }

      CompletableFuture<?> caller = CompletableFuture.runAsync(() -> call.accept(engine));
      while (!caller.isDone() && engine.usage().stalls().recentNanos() == 0) {
        Thread.onSpinWait();
      }
      boolean hasWaited = !caller.isDone();
      db.continueBackgroundWork();
      caller.join();

      assertThat(hasWaited).isTrue();
      assertThat(engine.usage().stalls().count()).isOne();
      engine.flush();
    }
  }

  @Test
  void recentStallsAreThoseWithinTheWindow() {
    long window = WriteStalls.WINDOW.toNanos();
    AtomicLong nanos = new AtomicLong(-5);
    WriteStalls stalls = new WriteStalls(nanos::get);
    for (int i = 0; i < 2; i++) {
      stalls.end();
      nanos.addAndGet(100);
      stalls.begin();
      nanos.addAndGet(7);
      stalls.begin();
    }
    assertThat(stalls.stats()).isEqualTo(new KvEngine.Stalls(2, 14, 14));

    stalls.end();
    nanos.addAndGet(window - 3);
    assertThat(stalls.stats()).isEqualTo(new KvEngine.Stalls(2, 14, 3));

    stalls.begin();
    nanos.addAndGet(2 * window);
    assertThat(stalls.stats()).isEqualTo(new KvEngine.Stalls(3, 14 + 2 * window, window));
  }
}
