package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.operation.UntypedMessages;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Deletes;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A single attempt at a two-phase commit: Prepare locks the keys in all groups but the primary
 * key's, Commit stores the decision in the primary's group, and Resolve applies or drops the locks.
 * A part is one group's share of the operations. The primary's retry session (a client session for
 * deduplication) stores the transaction's result. Three rules apply:
 *
 * <ol>
 *   <li>If an operation fails in Prepare, a Commit is still sent, and carries the failure. An
 *       earlier attempt of the same transaction may have committed, and its writes may be why a
 *       condition fails. The session then returns that attempt's result instead.
 *   <li>A successful result may therefore be another attempt's. This attempt's locks are applied
 *       only if its own decision lists them, or the writes would take effect twice.
 *   <li>An attempt that gives up drops its locks, unless a copy of its Commit may still take
 *       effect. Then only the lock resolver (the task on the nodes that finishes abandoned
 *       transactions) can end them.
 * </ol>
 *
 * <p>Responses are evaluated together, before the next step begins, so the fields need no lock.
 */
final class TxnAttempt {
  /** How long an attempt keeps its locks while waiting for another key. */
  static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The result of an attempt.
   *
   * @param answer the response for the caller; if {@code retryable}, used only when no other
   *     attempt follows
   * @param fence the value that the next attempt's ballot (its wait-die timestamp) must exceed
   */
  record Result(KvAnswer answer, boolean retryable, long fence) {}

  private final Coordinator coordinator;

  private final StepRouter router;

  private final TxnPlan plan;

  private final TxnIdentity identity;

  private final TxnDeadline deadline;

  private final Attempt id;
  private final @Nullable Claim reservation;
  private final TxnPart primaryPart;
  private final List<TxnPart> secondaryParts;
  private final long startNanos;
  private final TxnResults results;

  /** The locks reported by successful Prepares. */
  private final List<SlotLock> locks = new ArrayList<>();

  /** The parts whose keys this attempt has locked or may have locked. */
  private final Set<TxnPart> maybeLocked = new LinkedHashSet<>();

  /** The Prepares that were still unanswered when the attempt stopped waiting for them. */
  private final Map<TxnPart, CompletableFuture<GroupAnswer>> latePrepares = new LinkedHashMap<>(0);

  /** The result of the first operation that failed in Prepare, or null. */
  private @Nullable CommandResult failure;

  /** Whether a Commit may have taken effect, or still may, without its answer being known. */
  private boolean inDoubt;

  private int immediateRetriesLeft;

  /** The locks in this attempt's commit decision, once the primary has returned the result. */
  private List<SlotLock> committedLocks = List.of();

  /**
   * Creates an attempt.
   *
   * @param parts the operations by group, with the primary's group first
   * @param reservation the caller's reservation, or null to ignore reservations
   */
  TxnAttempt(
      Coordinator coordinator,
      TxnPlan plan,
      TxnIdentity identity,
      TxnDeadline deadline,
      Attempt id,
      List<TxnPart> parts,
      @Nullable Claim reservation) {
    this.coordinator = coordinator;
    this.router = coordinator.router;
    this.plan = plan;
    this.identity = identity;
    this.deadline = deadline;
    this.id = id;
    this.reservation = reservation;
    this.primaryPart = parts.getFirst();
    this.secondaryParts = parts.subList(1, parts.size());
    this.startNanos = router.now();
    this.results = new TxnResults(plan);
    this.immediateRetriesLeft = deadline.immediateRetries();
  }

  /**
   * Runs Prepare and Commit; call {@link #release} afterwards. The future fails if a response does
   * not match its request.
   */
  CompletableFuture<Result> run() {
    router.events().attemptBegun();
    return secondaryParts.isEmpty() ? commit() : prepare(secondaryParts);
  }

  boolean hasLocked() {
    return !maybeLocked.isEmpty();
  }

  boolean isInDoubt() {
    return inDoubt;
  }

  // ---- Prepare ----

  private CompletableFuture<Result> prepare(List<TxnPart> parts) {
    List<CompletableFuture<GroupAnswer>> sent = parts.stream().map(this::sendPrepare).toList();
    return deadline
        .awaitPrepares(sent)
        .thenCompose(unused -> {
          List<GroupAnswer> answers = new ArrayList<>(parts.size());
          for (int i = 0; i < parts.size(); i++) {
            answers.add(answerOrTimeout(parts.get(i), sent.get(i)));
          }
          return onPrepared(parts, answers);
        });
  }

  private GroupAnswer answerOrTimeout(TxnPart part, CompletableFuture<GroupAnswer> answer) {
    if (answer.isDone()) {
      return answer.join();
    }
    latePrepares.put(part, answer);
    return deadline.recordLatePrepare(part);
  }

  private CompletableFuture<GroupAnswer> sendPrepare(TxnPart part) {
    Prepare.Builder prepare =
        Prepare.newBuilder()
            .setAttempt(id)
            .setPart(plan.message(part))
            .setKeep(plan.resultRetention())
            .setOneRecord(router.level() >= Levels.V0_8);
    if (reservation != null) {
      prepare.setClaim(reservation);
    }
    return deadline.send(
        StepRequest.of(
            Command.newBuilder().setPrepare(prepare), part.firstSlot(), plan.largeAnswer()));
  }

  private CompletableFuture<Result> onPrepared(List<TxnPart> parts, List<GroupAnswer> answers) {
    List<TxnPart> refused = new ArrayList<>();
    // A fault fails the whole request, and ends the attempt. A blocked request may be retried.
    KvAnswer fault = null;
    Failed blocked = null;
    boolean waits = true;
    boolean repeatsAtOnce = false;
    for (int i = 0; i < parts.size(); i++) {
      TxnPart part = parts.get(i);
      if (mayHaveLocked(answers.get(i))) {
        maybeLocked.add(part);
      }
      if (!(answers.get(i) instanceof StepAnswer answer)) {
        fault = (Failed) answers.get(i);
        continue;
      }
      RetryReason retryReason = answer.retryReason();
      if (answer.isOk()) {
        results.add(part, answer.result().getResultsList());
        locks.addAll(answer.result().getLocksList());
      } else if (answer.result().hasFailedOp()) {
        recordFailure(answer.result());
      } else if (retriesAtOnce(part, answer)) {
        refused.add(part);
        repeatsAtOnce = true;
      } else if (retryReason != null) {
        refused.add(part);
        blocked = recordConflict(answer, retryReason);
        waits &= mayWait(part, answer);
      } else if (answer.isKeyReserved()) {
        fault = new KvAnswer.KeyReserved(answer.group(), answer.term());
      } else {
        fault = results.failureAnswer(answer);
      }
    }
    // Fail if the values that all groups returned exceed the size limit of one response.
    recordFailure(results.sizeLimitFailure());
    if (failure != null) {
      return commit(); // see rule 1 in the class comment
    }
    if (fault != null) {
      return end(fault);
    }
    immediateRetriesLeft -= repeatsAtOnce ? 1 : 0;
    if (blocked != null) {
      return waitOrGiveUp(waits, blocked, () -> prepare(refused));
    }
    return repeatsAtOnce ? prepare(refused) : commit();
  }

  private boolean mayHaveLocked(GroupAnswer answer) {
    return answer instanceof StepAnswer step
        ? step.isOk() || step.inDoubt() || step.result().getLocked().getAttempt().equals(id)
        : answer.outcome().isUnknown();
  }

  private void recordFailure(@Nullable CommandResult next) {
    if (next != null && (failure == null || next.getFailedOp() < failure.getFailedOp())) {
      failure = next;
    }
  }

  // ---- Commit ----

  private CompletableFuture<Result> commit() {
    Command.Builder command = Command.newBuilder().setCommit(commitMessage());
    // This fails if the retry session has no free sequence number.
    if (!identity.addTo(command)) {
      return end(
          plan.localFailure(
              router, FailureCode.OVERLOADED, "too many commands to the group are in flight"));
    }
    boolean wasInDoubt = inDoubt;
    inDoubt = plan.writes(); // until the answer says otherwise
    return deadline
        .send(
            StepRequest.of(command, plan.primarySlot(), plan.largeAnswer())
                .withBackground(locks.isEmpty() ? plan.background : null))
        .thenCompose(answer -> {
          inDoubt = plan.writes() && (wasInDoubt || mayTakeEffect(answer));
          if (answer instanceof StepAnswer step) {
            return onCommitted(step);
          }
          // Resend the Commit if the transaction waits until its outcome is known. All copies have
          // the same sequence number, so at most one takes effect.
          return inDoubt && deadline.extendWhileInDoubt()
              ? waitOrGiveUp(/* waits= */ true, (Failed) answer, this::commit)
              : end((Failed) answer);
        });
  }

  private Commit.Builder commitMessage() {
    Commit.Builder commit = Commit.newBuilder().setAttempt(id).setKeep(plan.resultRetention());
    if (failure != null) {
      return commit.setFailure(UntypedMessages.toStored(failure));
    }
    commit.setPart(plan.message(primaryPart)).addAllLocks(locks);
    // A group whose storage quota is full rejects writes, unless the transaction also deletes an
    // existing key. So each part says whether the deletes are in its own group or elsewhere.
    if (commit.getPart().getDeletes() == Deletes.DELETES_ELSEWHERE && !results.hasDeletedKey()) {
      // The other groups deleted nothing, so only this group's deletes can still qualify.
      commit.getPartBuilder().setDeletes(Deletes.DELETES_HERE);
    }
    if (reservation != null && !inDoubt) {
      commit.setClaim(reservation);
    }
    return plan.keepsResults() ? commit.addAllPrepared(results.collectedResults()) : commit;
  }

  /** Returns whether some copy of the Commit is not known to have been rejected. */
  private static boolean mayTakeEffect(GroupAnswer answer) {
    if (!(answer instanceof StepAnswer step)) {
      return answer.outcome().isUnknown();
    }
    boolean refused =
        switch (step.result().getStatus()) {
          case STATUS_FENCED, STATUS_CLAIMED, STATUS_SESSION_EXPIRED, STATUS_INVALID -> true;
          default -> step.retryReason() != null;
        };
    // Locks in the response come from a stored commit decision. An earlier copy has then committed,
    // even if the session no longer has its result.
    return step.inDoubt() || !refused || step.result().getLocksCount() > 0;
  }

  private CompletableFuture<Result> onCommitted(StepAnswer answer) {
    CommandResult result = answer.result();
    RetryReason retryReason = answer.retryReason();
    if (retriesAtOnce(primaryPart, answer)) {
      immediateRetriesLeft--;
      return commit();
    }
    if (retryReason != null) {
      return waitOrGiveUp(
          mayWait(primaryPart, answer), recordConflict(answer, retryReason), this::commit);
    }
    if (answer.isKeyReserved()) {
      // If an earlier copy of this Commit may have taken effect, reporting a rejection could be
      // wrong. Resend it to learn the outcome; commitMessage() then omits the reservation, so it is
      // not rejected again.
      return inDoubt ? commit() : end(new KvAnswer.KeyReserved(answer.group(), answer.term()));
    }
    // The primary slot's fence rejects this ballot, so the attempt can never commit.
    if (result.getStatus() == Status.STATUS_FENCED) {
      coordinator.ballots.observe(result.getFence());
      String message = "the transaction was too slow to keep its locks";
      Failed fenced =
          Failed.notApplied(answer.group(), answer.term(), FailureCode.TIMEOUT, message);
      return CompletableFuture.completedFuture(
          new Result(fenced, /* retryable= */ true, result.getFence()));
    }
    KvAnswer commitAnswer = results.commitAnswer(primaryPart, answer);
    if (!(commitAnswer instanceof Failed)) {
      // The session has the answer now, so no copy of any Commit can change it.
      inDoubt = false;
      committedLocks = result.getLocksList(); // see rule 2 in the class comment
    }
    return end(commitAnswer);
  }

  // ---- lock conflicts and slot migrations ----

  /** The limit on these retries rules out deadlock, as wait-die does for the others. */
  private boolean retriesAtOnce(TxnPart part, StepAnswer answer) {
    return immediateRetriesLeft > 0
        && answer.retryReason() == RetryReason.KEY_LOCKED
        && !part.spansGroups(router.slots());
  }

  private Failed recordConflict(StepAnswer refused, RetryReason retryReason) {
    coordinator.ballots.observe(refused.result().getLocked().getAttempt().getBallot());
    deadline.recordRejection(refused, retryReason);
    return plan.blockedFailure(refused, retryReason);
  }

  /**
   * Returns whether to keep the locks and retry the step after a back-off. Only the older of two
   * conflicting transactions waits (wait-die), which prevents deadlock.
   */
  private boolean mayWait(TxnPart part, StepAnswer refused) {
    // If a move has split the part's keys between groups, a new attempt must regroup them.
    if (part.spansGroups(router.slots())) {
      return false;
    }
    if (inDoubt) {
      return true; // by rule 3 the locks must stay, and they would block a new attempt
    }
    CommandResult result = refused.result();
    boolean isOlder = id.getBallot() < result.getLocked().getAttempt().getBallot();
    return (result.hasLocked() ? isOlder : result.getStatus() != Status.STATUS_TOO_MANY_LOCKS)
        && router.now() - startNanos
            < MAX_WAIT_NANOS + Coordinator.ATTEMPT_ROUND_TRIPS * router.wanRttNanos();
  }

  private CompletableFuture<Result> waitOrGiveUp(
      boolean waits, Failed blocked, Supplier<CompletableFuture<Result>> retry) {
    return waits
        ? deadline.backOff().thenCompose(hasTime -> hasTime ? retry.get() : end(blocked))
        : CompletableFuture.completedFuture(new Result(blocked, /* retryable= */ true, 0));
  }

  private static CompletableFuture<Result> end(KvAnswer answer) {
    return CompletableFuture.completedFuture(new Result(answer, /* retryable= */ false, 0));
  }

  // ---- Resolve ----

  /** Applies or drops the locks. Completes normally once they are gone or left to the resolver. */
  CompletableFuture<?> release() {
    if (inDoubt) {
      return CompletableFuture.completedFuture(false); // see rule 3 in the class comment
    }
    if (committedLocks.isEmpty()) {
      List<CompletableFuture<?>> drops = new ArrayList<>(List.of(dropLocks(maybeLocked)));
      // A Resolve that overtook a late Prepare would leave its locks to the lock resolver.
      latePrepares.forEach(
          (part, answer) -> drops.add(answer.thenCompose(unused -> dropLocks(Set.of(part)))));
      return CompletableFuture.allOf(drops.toArray(CompletableFuture[]::new));
    }
    return coordinator
        .lockCleanup
        .resolve(id, committedLocks, Coordinator.CLEAN_UP_NANOS, deadline.resolveDelayNanos())
        .thenAccept(allConfirmed -> {
          if (allConfirmed) {
            coordinator.obsoleteDecisions.add(id);
          }
        });
  }

  private CompletableFuture<Boolean> dropLocks(Set<TxnPart> parts) {
    List<SlotLock> slots =
        parts.stream()
            .flatMap(part -> part.slots().stream())
            .map(slot -> SlotLock.newBuilder().setSlot(slot).build())
            .toList();
    return coordinator.lockCleanup.resolve(
        id, slots, Coordinator.CLEAN_UP_NANOS, /* maxDelayNanos= */ 0);
  }
}
