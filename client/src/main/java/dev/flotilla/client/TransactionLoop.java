package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.coordinator.AttemptQueue;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.net.Backoff;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The retry loop of optimistic concurrency control behind {@link FlotillaClient#transact}. Runs the
 * user's function until its read set passes validation. Each attempt is a {@link TransactionRun}.
 *
 * @param cluster sends a request and waits for the response. Each request gets the full timeout,
 *     because a commit with only the remaining time could time out with an unknown outcome
 * @param timeoutNanos the time after which no new run begins
 * @param random the source of jitter, used by the thread that runs the function
 * @param queue orders conflicting transactions; shared by all transactions of the client
 */
record TransactionLoop(
    Function<KvRequest, KvAnswer> cluster,
    long timeoutNanos,
    LongSupplier nanoTime,
    Sleeper sleeper,
    RandomGenerator random,
    AttemptQueue queue) {

  private static final long MIN_BACKOFF_NANOS = 2_000_000;
  private static final long MAX_BACKOFF_NANOS = 250_000_000;
  private static final int MAX_CAUSES = 16;

  private static final ThreadLocal<Boolean> RUNNING = new ThreadLocal<>();

  interface Sleeper {
    void sleep(long nanos) throws InterruptedException;
  }

  <T extends @Nullable Object> T run(Function<Transaction, T> function) {
    requireOutside("transact");
    return run(function, cluster, () -> false);
  }

  private <T extends @Nullable Object> T run(
      Function<Transaction, T> function,
      Function<KvRequest, KvAnswer> sender,
      BooleanSupplier stopped) {
    long startNanos = nanoTime.getAsLong();
    TransactionScheduler scheduler = new TransactionScheduler(queue);
    try {
      for (int runs = 1; ; runs++) {
        if (stopped.getAsBoolean()) {
          throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, "cancelled");
        }
        TransactionRun run = new TransactionRun(sender);
        T result;
        try {
          result = apply(function, run);
          // other JVM languages can throw undeclared checked exceptions
        } catch (Exception | AssertionError e) {
          // A function that merely propagated the failure of a read or write is not rerun.
          Optional<ByteString> changedKey =
              run.failedWith(e) || isInDoubt(e) ? Optional.empty() : validateReads(run, e);
          if (changedKey.isEmpty()) {
            throw e;
          }
          awaitNextRun(scheduler, run, changedKey.get(), runs, startNanos);
          continue;
        }
        // Let this client's older transactions on the same keys go first.
        scheduler.awaitPermissionToCommit(run, nanosLeft(startNanos));
        Optional<ByteString> changedKey = run.finish(/* commits= */ true);
        if (changedKey.isEmpty()) {
          return result;
        }
        awaitNextRun(scheduler, run, changedKey.get(), runs, startNanos);
      }
    } finally {
      scheduler.end();
    }
  }

  /**
   * Like {@link #run}, on a virtual thread.
   *
   * @param checkMayBlock throws on a thread that must not wait for the future
   */
  <T extends @Nullable Object> CompletableFuture<Outcome<T>> start(
      Function<Transaction, T> function, Runnable checkMayBlock) {
    requireOutside("transact");
    TransactionFuture<Outcome<T>> future = new TransactionFuture<>(checkMayBlock);
    return future.completeAsync(
        () -> {
          try {
            return new Outcome.Applied<>(
                run(function, request -> future.send(request, cluster), future::isStopped));
          } catch (NotAppliedException e) {
            return e.toOutcome();
          } catch (UnknownOutcomeException e) {
            return new Outcome.Unknown<>(String.valueOf(e.getMessage()));
          }
        },
        task -> Thread.ofVirtual().name("flotilla-transaction").start(task));
  }

  /** Throws within a transaction's function, where the named action is almost surely a mistake. */
  static void requireOutside(String action) {
    if (RUNNING.get() != null) {
      throw new IllegalStateException(
          action
              + " within transact would commit by itself, and again in each run; pass the"
              + " Transaction on instead");
    }
  }

  private static <T extends @Nullable Object> T apply(
      Function<Transaction, T> function, TransactionRun run) {
    RUNNING.set(true);
    try {
      return function.apply(new Transaction(run));
    } finally {
      RUNNING.remove();
      run.end();
    }
  }

  /**
   * Returns whether the function failed on a write outside its transaction whose outcome is
   * unknown. Another run might repeat that write.
   */
  private static boolean isInDoubt(Throwable thrown) {
    return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .anyMatch(UnknownOutcomeException.class::isInstance);
  }

  /**
   * Validates the reads after the function has thrown, because inconsistent reads may have caused
   * the exception. Returns a key that has changed, if any.
   */
  private static Optional<ByteString> validateReads(TransactionRun run, Throwable thrown) {
    try {
      return run.finish(/* commits= */ false);
    } catch (NotAppliedException e) {
      NotAppliedException notValidated = new NotAppliedException(e.toOutcome());
      notValidated.addSuppressed(thrown);
      throw notValidated;
    }
  }

  private long nanosLeft(long startNanos) {
    return Math.max(0, timeoutNanos - (nanoTime.getAsLong() - startNanos));
  }

  private void awaitNextRun(
      TransactionScheduler scheduler,
      TransactionRun conflicted,
      ByteString changedKey,
      int runs,
      long startNanos) {
    scheduler.end();
    long leftNanos = nanosLeft(startNanos);
    if (leftNanos > 0
        && backOff(runs, leftNanos)
        && scheduler.awaitRetry(conflicted, changedKey, nanosLeft(startNanos))) {
      return;
    }
    if (Thread.currentThread().isInterrupted()) {
      throw new NotAppliedException(
          Outcome.Reason.UNAVAILABLE, "interrupted before the transaction's next run");
    }
    long elapsedMillis = TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startNanos);
    throw new NotAppliedException(
        Outcome.Reason.UNAVAILABLE,
        "others changed what the transaction had read, in each of its %s runs within %s ms; last the key '%s'."
                .formatted(runs, elapsedMillis, Refusals.printable(changedKey))
            + " Nothing was written. Read fewer keys that change often, or use add or Request.txn,"
            + " which need no read");
  }

  /**
   * Sleeps with exponential back-off and full jitter, so that conflicting transactions of different
   * clients do not collide again.
   *
   * @return false if the thread was interrupted
   */
  private boolean backOff(int runs, long leftNanos) {
    long limitNanos = Backoff.doubled(MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS, runs - 1);
    try {
      sleeper.sleep(Math.min(1 + random.nextLong(limitNanos), leftNanos));
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
