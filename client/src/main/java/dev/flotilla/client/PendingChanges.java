package dev.flotilla.client;

import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.proto.mvcc.v1.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the key changes that a {@link KeyWatch} reads from the cluster until the application
 * polls them, and applies backpressure when full. Thread-safe.
 */
final class PendingChanges implements KeyWatch.Listener {
  /** A watch that is not polled for this long stops reading, so it need not be closed. */
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A soft limit on the buffered bytes, which the last delivery may exceed. */
  private static final int MAX_BYTES = 1 << 20;

  /**
   * The drained contents of the buffer.
   *
   * @param position the watch's position after the changes
   * @param loss says why later changes cannot be delivered, or is null if they can
   * @param ended whether the watch has ended
   */
  record Batch(
      List<Event> changes,
      WatchPosition position,
      @Nullable Supplier<NotAppliedException> loss,
      boolean ended) {}

  private final LongSupplier nanoTime;

  // Guarded by this.
  private List<Event> changes = new ArrayList<>();
  private long bytes;
  private WatchPosition position;
  private boolean progressed;
  private @Nullable Supplier<NotAppliedException> loss;
  private boolean ended;
  private @Nullable CompletableFuture<Void> waiter;
  private long lastTakeNanos;

  PendingChanges(WatchPosition from, LongSupplier nanoTime) {
    this.position = from;
    this.nanoTime = nanoTime;
    this.lastTakeNanos = nanoTime.getAsLong();
  }

  /** Completes on changes or a new position, or if none will come. Call {@link #take} next. */
  synchronized CompletableFuture<Void> whenAvailable() {
    CompletableFuture<Void> available = new CompletableFuture<>();
    waiter = available;
    if (!changes.isEmpty() || progressed || loss != null || ended) {
      wake();
    }
    return available;
  }

  synchronized Batch take() {
    wake();
    waiter = null;
    lastTakeNanos = nanoTime.getAsLong();
    Batch taken = new Batch(changes, position, loss, ended);
    changes = new ArrayList<>();
    bytes = 0;
    progressed = false;
    return taken;
  }

  private void wake() {
    if (waiter != null) {
      waiter.complete(null);
    }
  }

  @Override
  public synchronized boolean isReady() {
    return bytes < MAX_BYTES && loss == null;
  }

  /** Returns whether no changes were lost, and the application still polls. */
  @Override
  public synchronized boolean mayContinue() {
    return loss == null && (waiter != null || nanoTime.getAsLong() - lastTakeNanos < IDLE_NANOS);
  }

  @Override
  public synchronized void onChanges(List<Event> events, WatchPosition after) {
    changes.addAll(events);
    events.forEach(event -> bytes += event.getSerializedSize());
    position = after;
    wake();
  }

  @Override
  public synchronized void onProgress(WatchPosition current) {
    if (loss == null) {
      position = current;
      progressed = true;
      wake();
    }
  }

  @Override
  public synchronized void onChangesLost(String reason) {
    loss = () -> new ChangesLostException(reason);
    wake();
  }

  @Override
  public synchronized void onRefused(FailureCode code, String reason) {
    loss = () -> new NotAppliedException(Outcome.Reason.INVALID, reason, Outcome.Code.of(code));
    wake();
  }

  @Override
  public void onResumedAfterLoss(WatchPosition after) {
    // onChangesLost has already recorded the loss, and the application keeps the position from
    // before it.
  }

  @Override
  public synchronized void onEnded() {
    ended = true;
    wake();
  }
}
