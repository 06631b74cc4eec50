package dev.flotilla.client;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * The future returned by {@link FlotillaClient#transactAsync}. The transaction sends no more
 * requests once the future is cancelled or otherwise completed. Cancellation succeeds only if
 * nothing was written.
 */
final class TransactionFuture<T> extends CompletableFuture<T> {
  private final Object lock = new Object();

  /** Throws an {@link IllegalStateException} if the calling thread must not block. */
  private final Runnable checkMayBlock;

  // Guarded by lock.
  private boolean stopped;
  private boolean mayHaveCommitted;

  TransactionFuture(Runnable checkMayBlock) {
    this.checkMayBlock = checkMayBlock;
  }

  @Override
  public T join() {
    checkMayWait();
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    checkMayWait();
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    checkMayWait();
    return super.get(timeout, unit);
  }

  /** Rejects a wait on one of the client's threads, which deliver the responses. */
  private void checkMayWait() {
    if (isDone()) {
      return;
    }
    try {
      checkMayBlock.run();
    } catch (IllegalStateException refusal) {
      if (cancel(/* mayInterruptIfRunning= */ false)) {
        throw refusal;
      }
      if (!isDone()) {
        throw new UnknownOutcomeException(
            refusal.getMessage() + ". The commit is under way, and the future tells its outcome");
      }
    }
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    synchronized (lock) {
      stopped = true;
      if (mayHaveCommitted) {
        return false;
      }
    }
    return super.cancel(mayInterruptIfRunning);
  }

  boolean isStopped() {
    synchronized (lock) {
      return stopped || isDone();
    }
  }

  /** Sends a request, unless the transaction has been stopped. */
  KvAnswer send(KvRequest request, Function<KvRequest, KvAnswer> sender) {
    synchronized (lock) {
      if (isStopped()) {
        // Nothing was sent, so the failure has no group or term, and cannot have had an effect.
        return KvAnswer.Failed.unanswered(
            0, 0, FailureCode.UNAVAILABLE, /* isWrite= */ false, "cancelled");
      }
      mayHaveCommitted = request.isWrite();
    }
    KvAnswer answer = sender.apply(request);
    synchronized (lock) {
      mayHaveCommitted &= answer.outcome() != KvAnswer.OutcomeCode.NOT_APPLIED;
    }
    return answer;
  }
}
