package dev.flotilla.kv.engine;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads records on other threads, only to bring them into the storage engine's cache. A state
 * machine reads one record at a time, so on a slow disk it would otherwise wait for each in turn.
 * The values are discarded, so no result depends on the pool. Thread-safe.
 *
 * <p>Handing a read to another thread costs more than a read from the page cache. The pool
 * therefore times the reads, and is {@linkplain #isNeeded needed} only while many are slow, and
 * those take enough time to hold up other requests.
 */
public final class ReadPool {
  /** A pool that is never needed. */
  public static final ReadPool NONE =
      new ReadPool(
          _ -> {
            throw new RejectedExecutionException();
          },
          () -> 0);

  /** A longer read has waited for the disk. One from the page cache can take half as long. */
  static final long SLOW_NANOS = 300_000;

  /** A larger value takes long to read on any disk. */
  private static final int MAX_TIMED_BYTES = 16 << 10;

  /** The weight of one read in the moving average. */
  private static final double WEIGHT = 1.0 / 64;

  /** A few reads in a hundred are slow on any disk, as when they wait for a lock. */
  private static final double MIN_SLOW_FRACTION = 0.1;

  /** A pool that is in use stays so down to this fraction, because the disk has proved slow. */
  private static final double MIN_SLOW_FRACTION_IN_USE = 0.04;

  /** Slow reads hold up other requests if they take more than one in this many nanoseconds. */
  private static final int TOLERATED_TIME_DIVISOR = 4;

  /** The time that a burst of slow reads may take beyond that share. */
  private static final long TOLERATED_BURST_NANOS = 5_000_000;

  /**
   * How many reads the pool stays needed after the reads were last slow. Without this hysteresis, a
   * load that mostly hits the cache would turn it off again and again.
   */
  static final int HOLD_READS = 4096;

  /** A hit in the write-back cache counts as this fraction of a fast read. */
  private static final double HIT_WEIGHT = 1.0 / 16;

  private static final int MAX_KEYS_PER_TASK = 8;

  /** Only a few threads read ranges, which take much CPU time if the disk is fast. */
  private static final int RANGE_THREADS = 2;

  private static final int MAX_RANGE_BYTES = 8 << 20;

  /** A query that waits for its ranges must not time out. */
  private static final long MAX_RANGE_NANOS = 1_000_000_000L;

  private final Executor threads;
  private final LongSupplier nanoTime;
  private final LongSupplier timesBlocked;
  private final Predicate<byte[]> isPrefetchable;

  /** Concurrent updates may be lost, which an estimate can afford. */
  private volatile double slowFraction;

  /** A leaky bucket of the time that slow reads have taken, as of the end of the last one. */
  private volatile long excessNanos;

  private volatile long lastSlowReadNanos;
  private volatile int readsLeft;

  public ReadPool(Executor threads, LongSupplier nanoTime) {
    this(threads, nanoTime, _ -> true);
  }

  /** Creates a pool whose threads are never preempted. */
  public ReadPool(Executor threads, LongSupplier nanoTime, Predicate<byte[]> isPrefetchable) {
    this(threads, nanoTime, new AtomicLong()::incrementAndGet, isPrefetchable);
  }

  /**
   * The executor rejects reads when too many are queued, and those are skipped. Slow reads of keys
   * that are not prefetchable do not start the pool, which could not speed them up.
   *
   * @param timesBlocked counts how often the calling thread has blocked. A long read that has not
   *     blocked was preempted, and more threads would only make the cores busier
   */
  public ReadPool(
      Executor threads,
      LongSupplier nanoTime,
      LongSupplier timesBlocked,
      Predicate<byte[]> isPrefetchable) {
    this.timesBlocked = timesBlocked;
    this.isPrefetchable = isPrefetchable;
    this.threads = threads;
    this.nanoTime = nanoTime;
  }

  public boolean isNeeded() {
    return readsLeft > 0;
  }

  /**
   * Makes the pool needed until reads have proved fast. A new process has empty caches. It thereby
   * also loads the pool's code at its start, which would otherwise stall every replica at once,
   * just when the disk becomes slow.
   */
  public void assumeSlowReads() {
    readsLeft = HOLD_READS;
  }

  /** Reads a record on the calling thread. */
  byte @Nullable [] read(KvEngine engine, byte[] key) {
    if (isNeeded() || !isPrefetchable.test(key)) {
      return engine.get(key); // a prefetched record is fast, whatever the disk
    }
    long blockedBefore = blockedBeforeRead();
    long startedNanos = nanoTime.getAsLong();
    byte[] value = engine.get(key);
    record(startedNanos, blockedBefore, value == null ? 0 : value.length);
    return value;
  }

  /** Starts reading the records in parallel. The future never fails. */
  CompletableFuture<?> warm(KvEngine engine, List<byte[]> keys) {
    // Waking a thread costs more than a fast read, so only the slow reads need one each.
    int keysPerTask = (int) Math.clamp(1 / (2 * slowFraction), 1, MAX_KEYS_PER_TASK);
    return forEach(
        keys.stream().gather(Gatherers.windowFixed(keysPerTask)).toList(),
        task -> {
          for (byte[] key : task) {
            long blockedBefore = blockedBeforeRead();
            long startedNanos = nanoTime.getAsLong();
            record(startedNanos, blockedBefore, engine.warm(key));
          }
        });
  }

  /** Starts reading the first ranges, whether or not other reads are slow. Never fails. */
  CompletableFuture<?> warmRanges(KvEngine engine, List<KvEngine.Range> ranges) {
    long startedNanos = nanoTime.getAsLong();
    return forEach(
        IntStream.range(0, Math.min(RANGE_THREADS, ranges.size())).boxed().toList(),
        first -> {
          int bytesLeft = MAX_RANGE_BYTES / RANGE_THREADS;
          for (int i = first;
              i < ranges.size()
                  && bytesLeft > 0
                  && nanoTime.getAsLong() - startedNanos < MAX_RANGE_NANOS;
              i += RANGE_THREADS) {
            bytesLeft -= engine.warmRange(ranges.get(i), bytesLeft);
          }
        });
  }

  private <T> CompletableFuture<?> forEach(List<T> items, Consumer<T> read) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    AtomicInteger left = new AtomicInteger(items.size() + 1);
    Runnable countDown =
        () -> {
          if (left.decrementAndGet() == 0) {
            done.complete(true);
          }
        };
    for (T item : items) {
      try {
        threads.execute(() -> {
          try {
            read.accept(item);
          } finally {
            countDown.run();
          }
        });
      } catch (RejectedExecutionException _) {
        countDown.run();
      }
    }
    countDown.run();
    return done;
  }

  /**
   * Counts keys that needed no read. The pool does not pay if nearly all keys are cached, however
   * slow the few other reads are.
   */
  void recordCacheHits(long hits) {
    double before = slowFraction;
    if (before > WEIGHT / 2) {
      slowFraction = before / (1 + hits * HIT_WEIGHT * WEIGHT);
    }
    readsLeft = (int) Math.max(0, readsLeft - hits);
  }

  /** Counting takes a system call, so it begins with the first slow read. */
  private long blockedBeforeRead() {
    return slowFraction > WEIGHT / 2 ? timesBlocked.getAsLong() : -1;
  }

  private void record(long startedNanos, long blockedBefore, int bytes) {
    if (bytes <= MAX_TIMED_BYTES) {
      long now = nanoTime.getAsLong();
      boolean isSlow = now - startedNanos > SLOW_NANOS && timesBlocked.getAsLong() != blockedBefore;
      double sample = isSlow ? 1 : 0;
      double before = slowFraction;
      // The cut-off keeps the average from reaching denormal numbers, which are slow.
      if (sample > 0 || before > WEIGHT / 2) {
        slowFraction = before + WEIGHT * (sample - before);
      }
      int left = readsLeft;
      double least = left > 0 ? MIN_SLOW_FRACTION_IN_USE : MIN_SLOW_FRACTION;
      if (sample > 0 && holdsUpOthers(startedNanos, now) && slowFraction > least) {
        readsLeft = HOLD_READS;
      } else if (left > 0) {
        readsLeft = left - 1;
      }
    }
  }

  /** Counts the time of a slow read, and returns whether such reads take more than is tolerated. */
  private boolean holdsUpOthers(long startedNanos, long endedNanos) {
    long leaked = Math.max(0, endedNanos - lastSlowReadNanos) / TOLERATED_TIME_DIVISOR;
    long excess = Math.max(0, excessNanos - leaked) + endedNanos - startedNanos;
    lastSlowReadNanos = endedNanos;
    excessNanos = Math.min(excess, 2 * TOLERATED_BURST_NANOS);
    return excess > TOLERATED_BURST_NANOS;
  }
}
