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

/**
 * A task that writes a batch to a storage engine, and optionally flushes the engine or takes a
 * checkpoint or a snapshot. The task runs at most once: on a background thread, or on the first
 * thread that waits for it.
 */
final class BackgroundFlush implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundFlush.class);

  private final KvEngine engine;
  private final KvWrites writes;
  private final long freedBytes;
  private final @Nullable Runnable flushCallback;
  private final @Nullable Runnable checkpoint;
  private final CompletableFuture<Void> checkpointed = new CompletableFuture<>();
  private final AtomicBoolean started = new AtomicBoolean();
  private final CompletableFuture<Void> completion = new CompletableFuture<>();

  /**
   * Creates the task.
   *
   * @param freedBytes see {@link KvEngine#recordFreedBytes}
   * @param flushCallback the callback to run after the flush, or null to skip the flush
   * @param checkpoint takes a checkpoint or a snapshot after the write, or is null
   */
  BackgroundFlush(
      KvEngine engine,
      KvWrites writes,
      long freedBytes,
      @Nullable Runnable flushCallback,
      @Nullable Runnable checkpoint) {
    this.checkpoint = checkpoint;
    this.freedBytes = freedBytes;
    this.engine = engine;
    this.writes = writes;
    this.flushCallback = flushCallback;
  }

  /** Runs the write unless another thread has started it. {@link #await} throws any failure. */
  @Override
  public void run() {
    if (!started.compareAndSet(false, true)) {
      return;
    }
    try {
      engine.write(writes);
      engine.recordFreedBytes(freedBytes);
      if (flushCallback != null) {
        flush(flushCallback);
      }
      if (checkpoint != null) {
        takeCheckpoint(checkpoint);
      }
      completion.complete(null);
    } catch (Throwable e) {
      checkpointed.completeExceptionally(e);
      completion.completeExceptionally(e);
    }
  }

  /** A failed checkpoint concerns only its requester, because the write has succeeded. */
  private void takeCheckpoint(Runnable take) {
    try {
      take.run();
      checkpointed.complete(null);
    } catch (StateStorageException e) {
      checkpointed.completeExceptionally(e);
    }
  }

  /**
   * Starts a flush of the engine, unless the disk is full. Skipping the flush loses nothing,
   * because the engine retains the write and the next flush includes it.
   */
  private void flush(Runnable onDurable) {
    try {
      engine.flushAsync(onDurable);
    } catch (StateStorageException e) {
      if (DiskFullException.isCauseOf(e)) {
        LOG.warn("flush skipped, disk full: {}", e.getMessage());
        return;
      }
      throw e;
    }
  }

  /** Waits for the write, or runs it if no thread has started it. Throws if the engine failed. */
  void await() {
    if (!completion.isDone()) {
      engine.expedite();
    }
    runAndJoin(completion);
  }

  /** Runs an action when the write has ended, even if it has failed. */
  CompletableFuture<?> whenEnded(Runnable action) {
    return completion.whenComplete((_, _) -> action.run());
  }

  /** Like {@link #await}, but throws if the checkpoint has failed or was cancelled. */
  void awaitCheckpoint() {
    runAndJoin(checkpointed);
  }

  private void runAndJoin(CompletableFuture<Void> result) {
    run();
    try {
      result.join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case RuntimeException cause -> throw cause;
        case Error cause -> throw cause;
        case null, default -> throw e;
      }
    }
  }

  /** Cancels the write, or waits for it to finish if it has already started. */
  void cancelOrAwait() {
    if (started.compareAndSet(false, true)) {
      checkpointed.cancel(false);
      completion.cancel(false);
    } else {
      completion.handle((done, failure) -> done).join();
    }
  }

  /** Returns whether the write has finished and needs no retry. Only a full disk causes one. */
  boolean isDone() {
    return completion.isDone()
        && !(completion.isCompletedExceptionally()
            && completion.exceptionNow() instanceof NoSpaceException);
  }

  /** Returns a new task that retries this write, without its checkpoint. */
  BackgroundFlush retry() {
    return new BackgroundFlush(engine, writes, freedBytes, flushCallback, /* checkpoint= */ null);
  }
}
