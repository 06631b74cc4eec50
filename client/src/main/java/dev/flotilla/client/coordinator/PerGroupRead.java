package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.kv.v1.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A multi-key read that is atomic within each group but not across groups ("loose" on the wire).
 * Each round sends one step per group. Only a group that rejects its part is retried, so a
 * contended key does not cause the other groups to be read twice. A read that precedes a write may
 * reserve its keys.
 *
 * <p>Each round begins after all responses of the previous round, so the fields need no lock.
 */
final class PerGroupRead {
  /** The part that one group has yet to read, and the limit on the size of its values. */
  private record PendingRead(TxnPart part, int valueBytes) {}

  private final StepRouter router;

  private final TxnPlan plan;

  private final TxnDeadline deadline;

  private final boolean mayLock;
  private final TxnResults results;
  private final long startNanos;

  /** With {@code mayLock}, gives up on keys that stay locked: {@link #run} returns empty. */
  PerGroupRead(StepRouter router, TxnPlan plan, TxnDeadline deadline, boolean mayLock) {
    this.router = router;
    this.plan = plan;
    this.deadline = deadline;
    this.mayLock = mayLock;
    this.results = new TxnResults(plan);
    this.startNanos = router.now();
  }

  /**
   * Runs the read. The future is empty if the keys must be read with locks, and fails if a response
   * does not match its request.
   */
  CompletableFuture<Optional<KvAnswer>> run() {
    List<PendingRead> all = new ArrayList<>();
    for (TxnPart part : plan.parts(router.slots())) {
      all.add(new PendingRead(part, SnapshotCall.initialValueLimit(part.ops(), plan.valueLimit())));
    }
    return runRound(all);
  }

  private CompletableFuture<Optional<KvAnswer>> runRound(List<PendingRead> requested) {
    List<CompletableFuture<GroupAnswer>> sent = requested.stream().map(this::send).toList();
    return CompletableFuture.allOf(sent.toArray(CompletableFuture[]::new))
        .thenCompose(unused -> onRound(requested, sent));
  }

  private CompletableFuture<GroupAnswer> send(PendingRead unread) {
    TxnPart part = unread.part;
    Snapshot.Builder read =
        Snapshot.newBuilder()
            .setPart(part.message().setMaxValueBytes(unread.valueBytes))
            .setLoose(true)
            .setAwaitsTurn(plan.yieldsToReservations());
    // Many results make a response large even without values.
    boolean largeResponse =
        unread.valueBytes > KvRequest.SMALL_RESPONSE_BYTES
            || part.ops().size() > TxnLimits.MAX_STORED_RESULTS;
    return deadline.send(
        StepRequest.of(plan.withReservation(read), part.firstSlot(), largeResponse));
  }

  private CompletableFuture<Optional<KvAnswer>> onRound(
      List<PendingRead> requested, List<CompletableFuture<GroupAnswer>> answers) {
    List<PendingRead> retries = new ArrayList<>();
    Failed blocked = null;
    for (int i = 0; i < requested.size(); i++) {
      PendingRead unread = requested.get(i);
      GroupAnswer reply = answers.get(i).join();
      if (!(reply instanceof StepAnswer answer)) {
        return end((Failed) reply);
      }
      RetryReason retryReason = answer.retryReason();
      if (retryReason != null) {
        deadline.recordRejection(answer, retryReason);
        if (retryReason == RetryReason.KEY_LOCKED && isLockWaitOver()) {
          return CompletableFuture.completedFuture(Optional.empty());
        }
        // The failure to report if no time is left for a retry.
        blocked = plan.blockedFailure(answer, retryReason);
        retries.add(unread);
      } else if (answer.isKeyReserved()) {
        return end(new KvAnswer.KeyReserved(answer.group(), answer.term()));
      } else if (!answer.isOk()) {
        return end(results.failureAnswer(answer));
      } else {
        results.add(unread.part, answer.result().getResultsList());
        if (unread.valueBytes < plan.valueLimit() && isTruncated(unread.part, answer.result())) {
          retries.add(new PendingRead(unread.part, plan.valueLimit()));
        }
      }
    }
    if (retries.isEmpty()) {
      // A response names only one group, so use that of the transaction's first (primary) slot.
      int group = router.slots().groupOf(plan.primarySlot());
      return end(new KvAnswer.Committed(group, router.term(group), results.collectedResults()));
    }
    return blocked == null ? runRound(retries) : retryAfterPause(retries, blocked);
  }

  private boolean isLockWaitOver() {
    return mayLock && router.now() - startNanos >= SnapshotCall.MAX_LOCK_WAIT_NANOS;
  }

  /** Returns whether the size limit made the group omit a value or some of a key's parts. */
  private static boolean isTruncated(TxnPart part, CommandResult answer) {
    for (int i = 0; i < answer.getResultsCount(); i++) {
      CommandResult result = answer.getResults(i);
      if (result.getStatus() == Status.STATUS_VALUE_TOO_LARGE
          || (result.getStatus() == Status.STATUS_OK
              && result.getPartsCount() < part.ops().get(i).getRead().getPartsCount())) {
        return true;
      }
    }
    return false;
  }

  private CompletableFuture<Optional<KvAnswer>> retryAfterPause(
      List<PendingRead> retries, Failed blocked) {
    return deadline
        .backOff()
        .thenCompose(hasTime -> hasTime ? runRound(splitByOwner(retries)) : end(blocked));
  }

  /** Splits the reads by their current groups, because slots may have moved. */
  private List<PendingRead> splitByOwner(List<PendingRead> unread) {
    List<PendingRead> divided = new ArrayList<>();
    for (PendingRead pending : unread) {
      for (TxnPart part : pending.part.splitByGroup(router.slots())) {
        divided.add(new PendingRead(part, pending.valueBytes));
      }
    }
    return divided;
  }

  private static CompletableFuture<Optional<KvAnswer>> end(KvAnswer answer) {
    return CompletableFuture.completedFuture(Optional.of(answer));
  }
}
