package dev.flotilla.kv.engine;

import dev.flotilla.kv.engine.KvEngine.KvWrites;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.fsm.NoSpaceException;
import dev.flotilla.raft.fsm.StateStorageException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A write to an engine, optionally followed by a flush. The first thread that needs it runs it. */
final class BackgroundFlush implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundFlush.class);

  private final KvEngine engine;
  private final KvWrites writes;
  private final long freedBytes;
  private final @Nullable Runnable durable;
  private final AtomicBoolean started = new AtomicBoolean();
  private final CompletableFuture<Void> completion = new CompletableFuture<>();

  /**
   * @param freedBytes see {@link KvEngine#freed}
   * @param durable called after a flush; null = no flush
   */
  BackgroundFlush(KvEngine engine, KvWrites writes, long freedBytes, @Nullable Runnable durable) {
    this.freedBytes = freedBytes;
    this.engine = engine;
    this.writes = writes;
    this.durable = durable;
  }

  /** Runs the write unless another thread has started it. Never throws; {@link #await} does. */
  @Override
  public void run() {
    if (!started.compareAndSet(false, true)) {
      return;
    }
    try {
      engine.write(writes);
      engine.freed(freedBytes);
      if (durable != null) {
        flush(durable);
      }
      completion.complete(null);
    } catch (Throwable e) {
      completion.completeExceptionally(e);
    }
  }

  /**
   * A flush without disk space loses nothing: the engine holds the write, and the next flush
   * includes it.
   */
  private void flush(Runnable onDurable) {
    try {
      engine.flush();
    } catch (StateStorageException e) {
      if (DiskFullException.isCauseOf(e)) {
        LOG.warn("flush skipped, disk full: {}", e.getMessage());
        return;
      }
      throw e;
    }
    onDurable.run();
  }

  /**
   * Waits for the write, and runs it if no thread has started.
   *
   * @throws RuntimeException the engine's exception
   */
  void await() {
    run();
    try {
      completion.join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case RuntimeException cause -> throw cause;
        case Error cause -> throw cause;
        case null, default -> throw e;
      }
    }
  }

  /** Prevents the write, or waits for its end if it has started. */
  void abandon() {
    if (!started.compareAndSet(false, true)) {
      completion.handle((done, failure) -> done).join();
    }
  }

  /** Whether the write has ended and needs no retry. Only a lack of disk space is retried. */
  boolean isDone() {
    return completion.isDone()
        && !(completion.isCompletedExceptionally()
            && completion.exceptionNow() instanceof NoSpaceException);
  }

  /** A new attempt of a failed write. */
  BackgroundFlush retry() {
    return new BackgroundFlush(engine, writes, freedBytes, durable);
  }
}
