package dev.flotilla.client.routing;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.KvAnswer.Failed;
import dev.flotilla.client.routing.KvAnswer.FailureCode;
import dev.flotilla.client.routing.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.TxnAttempt.Ending;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.operation.TxnLimits;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * One transaction: makes {@link TxnAttempt}s until one has an answer or the time is over. One
 * without writes first tries a {@link SnapshotCall}. It may stop at any point, because the resolver
 * ends what it leaves.
 *
 * <p>An attempt begins when the one before has ended, so its fields need no lock.
 */
final class TxnCall {
  private final Coordinator coordinator;
  private final Router router;
  private final TxnPlan plan;
  private final TxnIdentity identity;
  private final TxnDeadline deadline;
  private final long startNanos;

  /** Its place among the transactions of this router, which it keeps through all attempts. */
  private final long age;

  private final CompletableFuture<KvAnswer> answer = new CompletableFuture<>();
  private CompletableFuture<?> released = CompletableFuture.completedFuture(true);
  private TxnPath path = TxnPath.SNAPSHOT;
  private long ballot;

  /** Whether the Commit of some attempt may have taken effect, or still may. */
  private boolean inDoubt;

  TxnCall(
      Coordinator coordinator, TxnPlan plan, @Nullable CallerIdentity ofCaller, long timeoutNanos) {
    this.coordinator = coordinator;
    this.router = coordinator.router;
    this.plan = plan;
    this.startNanos = router.now();
    this.deadline = new TxnDeadline(coordinator, timeoutNanos);
    this.identity = new TxnIdentity(router, plan, ofCaller);
    this.age = coordinator.ballots.next();
    this.ballot = age;
  }

  /** The future completes by the deadline or shortly after, never exceptionally. */
  CompletableFuture<KvAnswer> start() {
    if (plan.writes()) {
      queue();
    } else {
      var unused =
          new SnapshotCall(router, plan, deadline)
              .run()
              .exceptionally(bug -> Optional.of(internal(bug)))
              .thenAccept(read -> read.ifPresentOrElse(this::finish, this::queue));
    }
    return answer;
  }

  /** Completes when the caller is answered and nothing more is done about any attempt's locks. */
  CompletableFuture<?> ended() {
    return answer.thenCompose(unused -> released);
  }

  private void queue() {
    List<TxnPart> parts = plan.parts(router.slots());
    if (plan.writes()) {
      path = parts.size() == 1 ? TxnPath.ONE_GROUP : TxnPath.SEVERAL_GROUPS;
    } else {
      path = TxnPath.LOCKING_SNAPSHOT;
    }
    List<ByteString> toLock = parts.stream().skip(1).flatMap(part -> part.keys().stream()).toList();
    AttemptQueue.Turn turn =
        coordinator.queue.enter(age, toLock, parts.getFirst().keys(), deadline.patienceNanos());
    if (!turn.begun().isDone()) {
      router.events.attemptQueued();
    }
    var unused =
        turn.begun()
            .thenAccept(inTime -> {
              if (!inTime) {
                String message = "other transactions held its keys until the deadline";
                finish(plan.failed(router, FailureCode.KEY_LOCKED, message));
              } else if (coordinator.isClosed()) {
                turn.end();
                finish(plan.failed(router, FailureCode.UNAVAILABLE, Coordinator.CLOSED));
              } else {
                attempt(parts, turn);
              }
            });
  }

  private void attempt(List<TxnPart> parts, AttemptQueue.Turn turn) {
    Attempt id =
        Attempt.newBuilder()
            .setBallot(ballot)
            .setRandom(parts.size() == 1 ? 0 : coordinator.random.nextLong()) // only locks need it
            .setAnchorSlot(plan.anchorSlot())
            .build();
    TxnAttempt attempt = new TxnAttempt(coordinator, plan, identity, deadline, id, parts);
    var unused =
        CompletableFuture.completedFuture(attempt)
            .thenCompose(TxnAttempt::run)
            .exceptionally(bug -> new Ending(internal(bug), false, 0))
            .thenAccept(ending -> {
              inDoubt |= attempt.isInDoubt();
              // Sent before the caller is answered, whose next request may want the same keys.
              released = CompletableFuture.allOf(released, attempt.release().thenRun(turn::end));
              turn.leaveSharedKeys();
              if (ending.repeatable()) {
                repeat(ending);
              } else {
                finish(ending.answer());
              }
            });
  }

  private void repeat(Ending last) {
    ballot = Math.clamp(last.fence() + 1, ballot, TxnLimits.MAX_BALLOT);
    var unused =
        deadline
            .pause()
            .thenAccept(hasTime -> {
              if (hasTime) {
                queue();
              } else {
                finish(last.answer());
              }
            });
  }

  private KvAnswer internal(Throwable bug) {
    Throwable cause = bug instanceof CompletionException ? bug.getCause() : bug;
    return plan.failed(router, FailureCode.INTERNAL, "the transaction broke off: " + cause);
  }

  private void finish(KvAnswer last) {
    KvAnswer result = last instanceof Failed failed ? withOutcome(failed) : last;
    try {
      router.events.finished(
          plan.writes() ? Op.TXN : Op.SNAPSHOT, result, router.now() - startNanos);
      router.events.transactionEnded(path, result);
    } finally {
      identity.end();
      answer.complete(result);
    }
  }

  /** The outcome of a failure is that of one step. This gives that of the whole transaction. */
  private Failed withOutcome(Failed last) {
    int group = last.group();
    if (inDoubt) {
      String message = "the transaction may or may not take effect: its commit got no answer, and ";
      return last.outcome().isUnknown()
          ? last
          : new Failed(
              group,
              last.term(),
              last.code() == FailureCode.INTERNAL ? FailureCode.INTERNAL : FailureCode.TIMEOUT,
              OutcomeCode.UNKNOWN,
              message + last.message());
    }
    if (last.code() == FailureCode.SESSION_EXPIRED) {
      String message = "too many newer commands overtook this one";
      return identity.isOwn()
          ? Failed.notApplied(group, last.term(), FailureCode.OVERLOADED, message)
          : last;
    }
    // Whatever became of another step, it has changed no key.
    return last.outcome().isUnknown()
        ? Failed.notApplied(group, last.term(), last.code(), "the group gave no answer to a step")
        : last;
  }
}
