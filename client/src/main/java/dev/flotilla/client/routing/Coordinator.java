package dev.flotilla.client.routing;

import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.KvAnswer.Failed;
import dev.flotilla.client.routing.KvAnswer.FailureCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Admits the transactions of one router, and holds what their {@link TxnCall}s share. A transaction
 * counts against the limits until its locks are ended, which is after its answer. Thread-safe.
 */
final class Coordinator {
  /** For a Resolve or a Forget. By then the resolver has taken over. */
  static final long CLEAN_UP_NANOS = TimeUnit.SECONDS.toNanos(2);

  static final String CLOSED = "the client or balancer is closing";

  /** Above the limits of one group, so that a group without a leader cannot use them up. */
  private static final long MAX_OPEN_BYTES = 2 * GroupRoute.MAX_IN_FLIGHT_BYTES;

  private static final int OPEN_PER_IN_FLIGHT = 4;

  /** Roughly what an operation takes beside its key and value, here and in the queue. */
  private static final int BYTES_PER_OP = 512;

  final Router router;
  final RandomGenerator random;
  final Ballots ballots;
  final AttemptQueue queue;
  final RoutedLockSteps steps;
  final ForgetQueue decisions;
  private final long maxOpen;
  private final CompletableFuture<Boolean> idle = new CompletableFuture<>();

  // Written under the monitor.
  private volatile boolean closed;
  private int open;
  private long openBytes;

  Coordinator(Router router, RouterEnvironment environment, RouterOptions options) {
    this.router = router;
    this.random = environment.random();
    this.ballots = new Ballots(environment.ticker());
    this.queue = new AttemptQueue(environment.timer());
    this.steps = new RoutedLockSteps(router);
    this.decisions = new ForgetQueue(steps, environment.timer());
    this.maxOpen = (long) OPEN_PER_IN_FLIGHT * options.maxInFlightPerGroup();
  }

  CompletableFuture<KvAnswer> execute(
      KvRequest.Txn txn, @Nullable CallerIdentity identity, long timeoutNanos) {
    KvAnswer invalid = txn.refusal();
    if (invalid != null) {
      return CompletableFuture.completedFuture(invalid);
    }
    if (txn.ops().isEmpty()) {
      return CompletableFuture.completedFuture(new KvAnswer.Committed(0, 0, List.of()));
    }
    TxnPlan plan = new TxnPlan(txn);
    TxnCall call = new TxnCall(this, plan, identity, timeoutNanos);
    long bytes = txn.bytes() + (long) BYTES_PER_OP * txn.ops().size();
    GroupRoute.Refusal refusal = admit(bytes);
    if (refusal != null) {
      Failed failed = plan.failed(router, refusal.code(), refusal.message());
      router.events.refused(txn.op(), failed);
      return CompletableFuture.completedFuture(failed);
    }
    var unused = call.ended().thenRun(() -> leave(bytes));
    // A copy, because a caller may complete its future, and the call must still end.
    return call.start().copy();
  }

  private synchronized GroupRoute.@Nullable Refusal admit(long bytes) {
    if (closed) {
      return new GroupRoute.Refusal(FailureCode.UNAVAILABLE, CLOSED);
    }
    if (open >= maxOpen || openBytes + bytes > MAX_OPEN_BYTES) {
      return new GroupRoute.Refusal(FailureCode.OVERLOADED, "too many transactions are in flight");
    }
    open++;
    openBytes += bytes;
    return null;
  }

  private void leave(long bytes) {
    synchronized (this) {
      open--;
      openBytes -= bytes;
    }
    checkIdle();
  }

  /** See {@link Router#closeTransactions}. */
  CompletableFuture<Void> close() {
    synchronized (this) {
      closed = true;
    }
    checkIdle();
    return idle.thenCompose(unused -> decisions.flush());
  }

  private void checkIdle() {
    if (closed && openCount() == 0) {
      idle.complete(true);
    }
  }

  private synchronized int openCount() {
    return open;
  }

  boolean isClosed() {
    return closed;
  }
}
