package dev.flotilla.kv.engine;

import dev.flotilla.raft.fsm.NoSpaceException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A snapshot that a background write takes when it has ended. */
final class PendingSnapshot implements KvEngine.Snapshot {
  private final CompletableFuture<KvEngine.Snapshot> taken;

  /** The write, which is dropped when it has ended, because it holds its records. */
  private volatile @Nullable BackgroundFlush write;

  PendingSnapshot(BackgroundFlush write, CompletableFuture<KvEngine.Snapshot> taken) {
    this.taken = taken;
    this.write = write;
    var _ = write.whenEnded(() -> this.write = null);
  }

  @Override
  public boolean awaitReadable() {
    BackgroundFlush running = write;
    try {
      if (running != null) {
        running.awaitCheckpoint();
      }
    } catch (NoSpaceException | CancellationException _) {
      return false;
    }
    return taken.isDone() && taken.join().awaitReadable();
  }

  @Override
  public CompletableFuture<?> whenTaken() {
    return write instanceof BackgroundFlush running
        ? running.whenEnded(() -> {})
        : CompletableFuture.allOf();
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return taken.resultNow().get(key);
  }

  @Override
  public void scan(byte[] from, byte[] to, KvEngine.Visitor visitor) {
    taken.resultNow().scan(from, to, visitor);
  }

  @Override
  public void close() {
    var _ = taken.thenAccept(KvEngine.Snapshot::close);
  }
}
