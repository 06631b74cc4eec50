package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.RouterEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Group commit: collects writes while many others are in flight, so that they share messages, log
 * entries and fsyncs. As in Nagle's algorithm, responses trigger the next send, and a light load
 * never waits. Unlike in that algorithm, the queue is also flushed once it is as long as the number
 * of writes in flight.
 *
 * <p>Most writers send their next write as soon as they have an answer. So the queue lingers for
 * them, for half a commit's latency after the last answer. Otherwise the first of them to return
 * would find nothing in flight, and leave in several small batches.
 *
 * <p>A slow or unavailable group must not hold up the writes to other groups. So a write waits at
 * most twice as long as the fastest quarter of a recent batch took. Thread-safe.
 *
 * @param <T> the type of a write
 */
public final class GroupCommit<T> {
  /** Below this many writes in flight nothing is delayed, as batching would save too little. */
  static final int MIN_IN_FLIGHT = 16;

  static final int MAX_QUEUED = 256;
  static final long MIN_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The queue stops lingering once it has this many writes for each writer that is missing. */
  private static final int WRITES_PER_MISSING_WRITER = 8;

  private static final Runnable NO_FLUSH = () -> {};

  /** Writes that are sent together. */
  private final class Batch {
    final List<T> writes = new ArrayList<>();
    RouterEnvironment.@Nullable Cancellable timeout;

    /** The writers' executors that have been asked to send the batch, and those that have not. */
    final List<Consumer<Runnable>> asked = new ArrayList<>(1);

    final List<Consumer<Runnable>> unasked = new ArrayList<>(1);

    /** The writers that were answered while this batch was open, and have not returned yet. */
    int missingWriters;

    RouterEnvironment.@Nullable Cancellable linger;
    long lingerUntilNanos;
    boolean isDue;
    int answers;
    long sentNanos;
    int generation;
  }

  private final RouterEnvironment environment;
  private final LongSupplier wanRttNanos;
  private final Consumer<List<T>> send;

  // Guarded by this, like the fields of the batches.
  private Batch queue = new Batch();
  private long delayNanos = MIN_DELAY_NANOS;
  private long lingerNanos = MIN_DELAY_NANOS / 4;

  /**
   * The number of writes in flight that were sent in the current generation. A new generation
   * starts whenever the queue has waited for {@code delayNanos}.
   */
  private int inFlight;

  private int generation;

  /**
   * Creates an empty queue.
   *
   * @param environment supplies the clock and the timer
   * @param wanRttNanos supplies the round-trip time to other data centres, or 0 if there are none.
   *     Between data centres no write waits, because writes are then in flight due to latency
   *     rather than a lack of capacity
   */
  public GroupCommit(
      RouterEnvironment environment, LongSupplier wanRttNanos, Consumer<List<T>> send) {
    this.environment = environment;
    this.wanRttNanos = wanRttNanos;
    this.send = send;
  }

  /**
   * Queues a write.
   *
   * @param answer completes once the write has been sent and answered
   * @param executor sends the batch when it is due; writes that are added before it runs still
   *     join. Of several writers' executors the first to run sends, so that a busy thread does not
   *     delay the others' writes
   */
  public void add(T write, CompletableFuture<?> answer, Consumer<Runnable> executor) {
    enqueue(write, answer, executor).run();
  }

  // A returned Runnable is the flush, if any, which must start outside the monitor.

  private synchronized Runnable enqueue(
      T write, CompletableFuture<?> answer, Consumer<Runnable> executor) {
    Batch batch = queue;
    batch.writes.add(write);
    batch.missingWriters = Math.max(0, batch.missingWriters - 1);
    if (!batch.asked.contains(executor) && !batch.unasked.contains(executor)) {
      batch.unasked.add(executor);
    }
    var unused = answer.whenComplete((result, failure) -> onAnswer(batch).run());
    Runnable flush = flushIfDue();
    if (!batch.isDue && batch.timeout == null) {
      batch.timeout = environment.timer().after(delayNanos, () -> onTimeout().run());
    }
    return flush;
  }

  private synchronized Runnable onAnswer(Batch batch) {
    long now = environment.ticker().nanoTime();
    // The very first answers may be those of transactions that needed only one phase.
    if (batch.answers++ == batch.writes.size() / 4) {
      long tookNanos = now - batch.sentNanos;
      delayNanos = Math.clamp(2 * tookNanos, MIN_DELAY_NANOS, MAX_DELAY_NANOS);
      lingerNanos = Math.clamp(tookNanos / 2, MIN_DELAY_NANOS / 4, MAX_DELAY_NANOS / 2);
    }
    if (batch.generation == generation) {
      Batch next = queue;
      if (inFlight + next.missingWriters + next.writes.size() > MIN_IN_FLIGHT) {
        next.missingWriters++;
        next.lingerUntilNanos = now + lingerNanos;
        if (next.linger == null) {
          scheduleLingerEnd(next, now);
        }
      }
      inFlight--;
    }
    return flushIfDue();
  }

  private synchronized Runnable stopLingering(Batch batch) {
    long now = environment.ticker().nanoTime();
    if (batch.lingerUntilNanos - now > 0) {
      scheduleLingerEnd(batch, now);
      return NO_FLUSH;
    }
    batch.missingWriters = 0;
    batch.linger = null;
    return flushIfDue();
  }

  private void scheduleLingerEnd(Batch batch, long nowNanos) {
    batch.linger =
        environment
            .timer()
            .after(batch.lingerUntilNanos - nowNanos, () -> stopLingering(batch).run());
  }

  /**
   * Stops counting the overdue writes in flight. If they are stuck at an unavailable group, they
   * would keep {@link #inFlight} high, and delay every later batch until its timeout too.
   */
  private synchronized Runnable onTimeout() {
    generation++;
    inFlight = 0;
    queue.missingWriters = 0;
    return flushIfDue();
  }

  private Runnable flushIfDue() {
    Batch batch = queue;
    if (batch.unasked.isEmpty()) {
      return NO_FLUSH;
    }
    int awaited = inFlight + WRITES_PER_MISSING_WRITER * batch.missingWriters;
    batch.isDue |=
        awaited < MIN_IN_FLIGHT
            || batch.writes.size() >= Math.min(awaited, MAX_QUEUED)
            || (batch.timeout == null && wanRttNanos.getAsLong() > 0);
    if (!batch.isDue) {
      return NO_FLUSH;
    }
    List<Consumer<Runnable>> executors = List.copyOf(batch.unasked);
    batch.asked.addAll(executors);
    batch.unasked.clear();
    return () -> executors.forEach(executor -> executor.accept(() -> flush(batch)));
  }

  private void flush(Batch batch) {
    if (take(batch)) {
      send.accept(batch.writes);
    }
  }

  /** Closes the batch, or returns false if another executor has done so. */
  private synchronized boolean take(Batch batch) {
    if (batch != queue) {
      return false;
    }
    queue = new Batch();
    batch.sentNanos = environment.ticker().nanoTime();
    batch.generation = generation;
    inFlight += batch.writes.size();
    if (batch.timeout != null) {
      batch.timeout.cancel();
    }
    if (batch.linger != null) {
      batch.linger.cancel();
    }
    return true;
  }
}
