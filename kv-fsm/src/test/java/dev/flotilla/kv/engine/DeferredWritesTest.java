package dev.flotilla.kv.engine;

import static dev.flotilla.kv.engine.KvEngineContract.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.env.SimulatedDisk;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The thread that applies entries leaves write-backs and checkpoints to the background. */
final class DeferredWritesTest {
  private static final byte[] KEY = bytes("a");

  private final SimulatedDisk disk = new SimulatedDisk();
  private final KvEngine below = new InMemoryEngine(disk, "state");
  private final Queue<Runnable> background = new ArrayDeque<>();

  @AutoClose
  private final KvEngine engine = new WriteBackEngine(below, background::add, 64 << 10, 'k' << 8);

  private void write(String value) {
    engine.write(new KvBatch().put(KEY, bytes(value)));
  }

  @Test
  void freeingSpaceDoesNotWaitForThePreviousWriteBack() {
    write("first");
    engine.recordFreedBytes(1 << 20);
    write("second");
    engine.recordFreedBytes(1 << 20);

    assertThat(below.get(KEY)).isNull();
    assertThat(engine.hasDeferredWrite()).isTrue();

    background.remove().run();
    engine.finishDeferredWrite();
    background.remove().run();

    assertThat(below.get(KEY)).isEqualTo(bytes("second"));
    assertThat(engine.hasDeferredWrite()).isFalse();
  }

  /** A share that is due to grow from the start. */
  private static final class GrowingShare implements CacheShare {
    int taken;

    @Override
    public int takeBytes() {
      return (64 << 10) << taken++;
    }

    @Override
    public boolean isResizeDue() {
      return taken == 1;
    }
  }

  @Test
  void aBusyCacheIsResizedAfterABackgroundWriteAndLosesNothing() {
    GrowingShare share = new GrowingShare();
    try (KvEngine resized =
        new WriteBackEngine(below, background::add, ReadPool.NONE, share, 'k' << 8)) {
      resized.write(new KvBatch().put(bytes("a"), bytes("1")));
      resized.write(new KvBatch().put(bytes("b"), bytes("2")));
      assertThat(share.taken).as("a write does not wait for the background write").isOne();

      background.remove().run();
      resized.write(new KvBatch().put(bytes("c"), bytes("3")));

      assertThat(share.taken).isEqualTo(2);
      assertThat(resized.get(bytes("a"))).isEqualTo(bytes("1"));
      assertThat(resized.get(bytes("b"))).isEqualTo(bytes("2"));
      assertThat(resized.get(bytes("c"))).isEqualTo(bytes("3"));
    }
  }

  @Test
  void onlyRecordsThatAreReadAgainAskForALargerCache() {
    long[] missedBytes = {0};
    CacheShare share =
        new CacheShare() {
          @Override
          public int takeBytes() {
            return 256 << 10;
          }

          @Override
          public void recordMiss(long bytes) {
            missedBytes[0] += bytes;
          }
        };
    List<byte[]> keys = IntStream.range(0, 1_000).mapToObj(i -> bytes("a" + i)).toList();
    keys.forEach(key -> below.write(new KvBatch().put(key, new byte[1_000])));
    try (KvEngine small =
        new WriteBackEngine(below, Runnable::run, ReadPool.NONE, share, 'k' << 8)) {
      keys.forEach(small::get);
      assertThat(missedBytes[0]).isZero();

      keys.forEach(small::get);
      assertThat(missedBytes[0]).isBetween(250_000L, 1_500_000L);
    }
  }

  @Test
  void anIdleCacheIsResizedAsADeferredWrite() {
    GrowingShare share = new GrowingShare();
    try (KvEngine resized =
        new WriteBackEngine(below, background::add, ReadPool.NONE, share, 'k' << 8)) {
      assertThat(resized.hasDeferredWrite()).isTrue();
      resized.finishDeferredWrite();

      assertThat(share.taken).isEqualTo(2);
      assertThat(resized.hasDeferredWrite()).isFalse();
    }
  }

  @Test
  void writesThatReplaceEachOtherAreStillWrittenBack() {
    for (int i = 1; i < WriteBackEngine.MAX_UNWRITTEN_RECORDS; i++) {
      write("early");
    }
    assertThat(background).isEmpty();

    write("last");
    background.remove().run();

    assertThat(below.get(KEY)).isEqualTo(bytes("last"));
  }

  @Test
  void aCheckpointHasTheContentOfItsStartWhateverIsWrittenMeanwhile() throws IOException {
    disk.createDirectories("checkpoint");
    write("before");

    Runnable finish = engine.startCheckpoint("checkpoint");
    write("after");
    assertThat(disk.list("checkpoint")).isEmpty();
    engine.flush();
    finish.run();

    engine.install("checkpoint");
    assertThat(engine.get(KEY)).isEqualTo(bytes("before"));
  }

  @Test
  void aCheckpointThatFailsOnAFullDiskLeavesTheEngineUsable() throws IOException {
    disk.createDirectories("checkpoint");
    write("before");
    Runnable finish = engine.startCheckpoint("checkpoint");
    disk.setQuotaBytes(0);

    assertThatThrownBy(finish::run).matches(DiskFullException::isCauseOf);

    disk.setQuotaBytes(Long.MAX_VALUE);
    write("after");
    engine.flush();
    assertThat(below.get(KEY)).isEqualTo(bytes("after"));
  }

  @Test
  void closingCancelsACheckpointThatHasNotBegun() {
    Runnable finish = engine.startCheckpoint("checkpoint");

    engine.close();

    assertThatThrownBy(finish::run).isInstanceOf(CancellationException.class);
  }

  @Test
  void writesThatMissTheCacheAreWrittenBackSooner() {
    try (KvEngine large = new WriteBackEngine(below, background::add, 8 << 20, 'k' << 8)) {
      for (int i = 0; i < WriteBackEngine.MAX_UNWRITTEN_MISSES; i++) {
        assertThat(background).isEmpty();
        assertThat(large.get(bytes("a" + i))).isNull();
        large.write(new KvBatch().put(bytes("a" + i), KEY));
      }
      assertThat(background).hasSize(1);
    }
  }
}
