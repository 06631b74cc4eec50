package dev.flotilla.client;

import dev.flotilla.client.routing.KvAnswer;
import dev.flotilla.client.routing.KvAnswer.FailureCode;
import dev.flotilla.client.routing.KvRequest;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The future of {@link FlotillaClient#transactAsync}. Its transaction sends nothing more once
 * nobody waits for it. A cancellation succeeds only if nothing was written.
 */
final class TransactionFuture<T> extends CompletableFuture<T> {
  private final Object lock = new Object();

  // Guarded by lock.
  private boolean stopped;
  private boolean mayHaveCommitted;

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

  /** Sends a request of the transaction, unless that has been stopped. */
  KvAnswer send(KvRequest request, Function<KvRequest, KvAnswer> cluster) {
    synchronized (lock) {
      if (isStopped()) {
        return KvAnswer.Failed.unanswered(0, 0, FailureCode.UNAVAILABLE, false, "cancelled");
      }
      mayHaveCommitted = request.command();
    }
    KvAnswer answer = cluster.apply(request);
    synchronized (lock) {
      mayHaveCommitted &= answer.outcome() != KvAnswer.OutcomeCode.NOT_APPLIED;
    }
    return answer;
  }
}
