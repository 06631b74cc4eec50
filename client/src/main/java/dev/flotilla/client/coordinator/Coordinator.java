package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.client.routing.request.TxnService;
import dev.flotilla.proto.kv.v1.Snapshot;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * The two-phase commit coordinator of one client or balancer. Limits the number and total size of
 * open transactions, and holds the components that the {@link TxnCall}s share. A transaction stays
 * open until its locks are released, which happens after its response is returned. Thread-safe.
 */
public final class Coordinator implements TxnService {
  /** The timeout for releasing locks or deleting decisions. Then the lock resolver takes over. */
  static final long CLEAN_UP_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Prepare, Commit and Resolve each go to a leader and from there to a majority. */
  static final int ATTEMPT_ROUND_TRIPS = 6;

  static final String CLOSED = "the client or balancer is closing";

  /**
   * The limits on open transactions exceed the router's limits on requests in flight to one group.
   * Transactions that pile up at a group without a leader thus hit that group's limits first, and
   * leave capacity for the other groups.
   */
  private static final long MAX_OPEN_BYTES = 2 * StepRouter.MAX_IN_FLIGHT_BYTES;

  private static final int OPEN_LIMIT_FACTOR = 4;

  /** The approximate memory overhead of an operation, including its queue entry. */
  private static final int BYTES_PER_OP = 512;

  final StepRouter router;

  final RandomGenerator random;

  final Ballots ballots;

  final AttemptQueue queue;

  final LockCleanup lockCleanup;

  /** The commit decisions that are no longer needed and await deletion. */
  final ForgetQueue obsoleteDecisions;

  private final long maxOpen;
  private final CompletableFuture<Boolean> idle = new CompletableFuture<>();

  // Written under the monitor.
  private volatile boolean closed;
  private int open;
  private long openBytes;

  public Coordinator(StepRouter router) {
    this.router = router;
    this.random = router.random();
    this.ballots = new Ballots(router::now);
    this.queue = new AttemptQueue(router.timer(), router::wanRttNanos);
    this.lockCleanup = new LockCleanup(router);
    this.obsoleteDecisions = new ForgetQueue(lockCleanup, router.timer());
    this.maxOpen = (long) OPEN_LIMIT_FACTOR * router.maxInFlightPerGroup();
  }

  @Override
  public CompletableFuture<KvAnswer> takePin(KvRequest.Pinning pinning, CallOptions options) {
    return new PinCall(router, pinning.pin().getPrefix(), options).attempt(0);
  }

  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest.Txn txn, CallOptions options) {
    KvAnswer invalid = txn.validate();
    if (invalid != null) {
      return CompletableFuture.completedFuture(invalid);
    }
    if (txn.ops().isEmpty()) {
      // No group is involved, so the group id and the term are 0.
      return CompletableFuture.completedFuture(new KvAnswer.Committed(0, 0, List.of()));
    }
    TxnPlan plan = new TxnPlan(txn);
    if (txn.mode() == KvRequest.Txn.Mode.RELEASE_RESERVATIONS) {
      return releaseReservations(plan, options.timeoutNanos());
    }
    TxnCall call = new TxnCall(this, plan, options);
    long bytes = txn.bytes() + (long) BYTES_PER_OP * txn.ops().size();
    if (!admit(bytes)) {
      Failed failed =
          closed
              ? plan.localFailure(router, FailureCode.UNAVAILABLE, CLOSED)
              : plan.localFailure(
                  router, FailureCode.OVERLOADED, "too many transactions are in flight");
      router.events().refused(txn.op(), failed);
      return CompletableFuture.completedFuture(failed);
    }
    var unused = call.whenFinished().thenRun(() -> release(bytes));
    // Returns a copy, because a caller may complete its future, and the call must still finish.
    return call.start().copy();
  }

  /**
   * Releases the reservations of an optimistic transaction, by sending each of its groups a read of
   * no keys with {@code endsClaims}. The responses are ignored, because reservations soon expire.
   */
  private CompletableFuture<KvAnswer> releaseReservations(TxnPlan plan, long timeoutNanos) {
    Snapshot.Builder end = plan.withReservation(Snapshot.newBuilder().setEndsClaims(true));
    long deadlineNanos = router.now() + timeoutNanos;
    return CompletableFuture.allOf(
            plan.parts(router.slots()).stream()
                .map(part ->
                    router.execute(
                        StepRequest.of(end, part.firstSlot(), /* largeAnswer= */ false),
                        deadlineNanos))
                .toArray(CompletableFuture[]::new))
        .thenApply(unused -> new KvAnswer.Committed(0, 0, List.of()));
  }

  private synchronized boolean admit(long bytes) {
    if (closed || open >= maxOpen || openBytes + bytes > MAX_OPEN_BYTES) {
      return false;
    }
    open++;
    openBytes += bytes;
    return true;
  }

  private void release(long bytes) {
    synchronized (this) {
      open--;
      openBytes -= bytes;
    }
    checkIdle();
  }

  @Override
  public CompletableFuture<Void> close() {
    synchronized (this) {
      closed = true;
    }
    checkIdle();
    return idle.thenCompose(unused -> obsoleteDecisions.flush());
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
