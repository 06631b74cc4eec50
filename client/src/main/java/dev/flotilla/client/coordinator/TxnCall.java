package dev.flotilla.client.coordinator;

import com.google.protobuf.ByteString;
import dev.flotilla.client.coordinator.TxnAttempt.Result;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.call.TxnPath;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Claim;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs one transaction, by making {@link TxnAttempt}s until one has a final result or the deadline
 * passes. A read-only transaction first tries a lock-free {@link SnapshotCall}, or a {@link
 * PerGroupRead} if it need only be atomic within each group. The call may stop at any point,
 * because the nodes resolve abandoned locks.
 *
 * <p>Each attempt begins after the previous one has ended, so the fields need no lock.
 */
final class TxnCall {
  private final Coordinator coordinator;
  private final StepRouter router;

  private final TxnPlan plan;

  private final TxnIdentity identity;

  private final boolean hasCallerIdentity;
  private final TxnDeadline deadline;
  private final long startNanos;

  /** The transaction's priority in the {@link AttemptQueue}, across all attempts. */
  private final long arrivalOrder;

  private final CompletableFuture<KvAnswer> answer = new CompletableFuture<>();
  private CompletableFuture<?> locksReleased = CompletableFuture.completedFuture(true);

  /** How the transaction is being executed, for metrics. */
  private TxnPath path = TxnPath.SNAPSHOT;

  /** The next attempt's ballot, which must exceed the primary slot's fence. */
  private long ballot;

  /** Whether the Commit of some attempt may have taken effect, or still may. */
  private boolean inDoubt;

  TxnCall(Coordinator coordinator, TxnPlan plan, CallOptions options) {
    CallerIdentity callerIdentity = options.identity();
    this.coordinator = coordinator;
    this.router = coordinator.router;
    this.plan = plan;
    this.startNanos = router.now();
    this.deadline =
        new TxnDeadline(coordinator, plan, options.timeoutNanos(), options.retryPolicy());
    this.identity = new TxnIdentity(router, plan, callerIdentity);
    this.hasCallerIdentity = callerIdentity != null;
    this.arrivalOrder = coordinator.ballots.next();
    this.ballot = arrivalOrder;
  }

  /** The future completes by the deadline or shortly after, never exceptionally. */
  CompletableFuture<KvAnswer> start() {
    if (plan.writes()) {
      enqueue();
    } else {
      afterRead(
          plan.isPerGroupRead()
              ? new PerGroupRead(router, plan, deadline, /* mayLock= */ true).run()
              : new SnapshotCall(router, plan, deadline).run());
    }
    return answer;
  }

  private void afterRead(CompletableFuture<Optional<KvAnswer>> reading) {
    var unused =
        reading
            .exceptionally(error -> Optional.of(internalError(error)))
            .thenAccept(read -> read.ifPresentOrElse(this::finish, this::enqueue));
  }

  /** Completes when the caller has its response and all lock clean-up has ended. */
  CompletableFuture<?> whenFinished() {
    return answer.thenCompose(unused -> locksReleased);
  }

  /** Starts an attempt, after waiting in the {@link AttemptQueue} if the options request that. */
  private void enqueue() {
    List<TxnPart> parts = plan.parts(router.slots());
    if (plan.writes()) {
      path = parts.size() == 1 ? TxnPath.ONE_GROUP : TxnPath.SEVERAL_GROUPS;
    } else {
      path = TxnPath.LOCKING_SNAPSHOT;
    }
    if (!plan.isQueued()) {
      startAttempt(parts, null);
      return;
    }
    List<ByteString> toLock = parts.stream().skip(1).flatMap(part -> part.keys().stream()).toList();
    AttemptQueue.Ticket ticket =
        coordinator.queue.enter(
            arrivalOrder, toLock, parts.getFirst().keys(), deadline.maxWaitNanos());
    boolean waits = !ticket.whenGranted().isDone();
    if (waits) {
      router.events().attemptQueued();
    }
    var unused =
        ticket
            .whenGranted()
            .thenAccept(inTime -> {
              if (waits) {
                deadline.recordWait(LatencyPhase.QUEUED);
              }
              if (inTime && (!waits || deadline.mayRetry())) {
                startAttempt(parts, ticket);
              } else {
                if (inTime) {
                  ticket.end();
                }
                String message = "other transactions held its keys until the deadline";
                finish(plan.localFailure(router, FailureCode.KEY_LOCKED, message));
              }
            });
  }

  private void startAttempt(List<TxnPart> parts, AttemptQueue.@Nullable Ticket ticket) {
    Runnable releaseTicket = ticket == null ? () -> {} : ticket::end;
    if (coordinator.isClosed()) {
      releaseTicket.run();
      finish(plan.localFailure(router, FailureCode.UNAVAILABLE, Coordinator.CLOSED));
      return;
    }
    Attempt id =
        Attempt.newBuilder()
            .setBallot(ballot)
            // The random number makes the id unique, which only an attempt with locks needs.
            .setRandom(parts.size() == 1 ? 0 : coordinator.random.nextLong())
            .setAnchorSlot(plan.primarySlot())
            .build();
    // A group checks a request's reservation before it deduplicates, so it could report a conflict
    // for a transaction that has already committed. The reservation is therefore omitted if an
    // earlier attempt, or an earlier call with the same caller-supplied sequence number, may have
    // committed.
    Claim reservation = inDoubt || hasCallerIdentity ? null : plan.writeReservation();
    TxnAttempt attempt =
        new TxnAttempt(coordinator, plan, identity, deadline, id, parts, reservation);
    var unused =
        CompletableFuture.completedFuture(attempt)
            .thenCompose(TxnAttempt::run)
            .exceptionally(error -> new Result(internalError(error), /* retryable= */ false, 0))
            .thenAccept(result -> {
              inDoubt |= attempt.isInDoubt();
              // Start releasing the locks before responding, because they would block the caller's
              // next request for the same keys.
              locksReleased =
                  CompletableFuture.allOf(locksReleased, attempt.release().thenRun(releaseTicket));
              if (ticket != null) {
                ticket.releaseSharedKeys();
              }
              if (result.retryable()) {
                retry(result, attempt.hasLocked());
              } else if (plan.isPerGroupRead() && isTooLarge(result.answer())) {
                // The read fell back to locking, which fails if the values exceed the size limit.
                // Repeat the lock-free read, which can return partial results.
                afterRead(new PerGroupRead(router, plan, deadline, /* mayLock= */ false).run());
              } else {
                finish(result.answer());
              }
            });
  }

  /** Returns whether the values exceeded the size limit. */
  private static boolean isTooLarge(KvAnswer answer) {
    return answer instanceof KvAnswer.OpFailed failed
        && failed.cause() instanceof Failed cause
        && cause.code() == FailureCode.TOO_LARGE;
  }

  private void retry(Result last, boolean hadLocks) {
    ballot = Math.clamp(last.fence() + 1, ballot, TxnLimits.MAX_BALLOT);
    var unused =
        deadline
            .backOff(hadLocks)
            .thenAccept(hasTime -> {
              if (hasTime) {
                enqueue();
              } else {
                finish(last.answer());
              }
            });
  }

  private KvAnswer internalError(Throwable error) {
    Throwable cause = error instanceof CompletionException ? error.getCause() : error;
    return plan.localFailure(router, FailureCode.INTERNAL, "the transaction broke off: " + cause);
  }

  private void finish(KvAnswer last) {
    KvAnswer result = last instanceof Failed failed ? withOutcome(failed) : last;
    try {
      router
          .events()
          .finished(plan.writes() ? Op.TXN : Op.SNAPSHOT, result, router.now() - startNanos);
      router.events().transactionEnded(path, result);
    } finally {
      // Release the sequence number, because no further Commit will be sent.
      identity.end();
      answer.complete(result);
    }
  }

  /** Converts the failure of one step to a failure with the outcome of the whole transaction. */
  private Failed withOutcome(Failed last) {
    int group = last.group();
    if (inDoubt) {
      String message = "the transaction may or may not take effect: its commit got no answer, and ";
      boolean isUnknown = last.outcome().isUnknown();
      return new Failed(
          group,
          last.term(),
          isUnknown || last.code() == FailureCode.INTERNAL ? last.code() : FailureCode.TIMEOUT,
          OutcomeCode.UNKNOWN,
          isUnknown ? last.message() : message + last.message(),
          identity.unanswered());
    }
    // The group no longer knows whether this sequence number has committed. If the router assigned
    // the number, only this call has used it, and none of its Commits is in doubt, so nothing was
    // applied. A number that the caller supplied may have committed in an earlier call.
    if (last.code() == FailureCode.SESSION_EXPIRED) {
      String message = "too many newer commands overtook this one";
      return identity.isRouterAssigned()
          ? Failed.notApplied(group, last.term(), FailureCode.OVERLOADED, message)
          : last;
    }
    // Only a Commit can make the writes take effect, and none is in doubt. So the transaction had
    // no effect, even if another step's outcome is unknown.
    return last.outcome().isUnknown()
        ? Failed.notApplied(group, last.term(), last.code(), "the group gave no answer to a step")
        : last;
  }
}
