package dev.flotilla.kv.txn;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.operation.UntypedMessages;
import dev.flotilla.kv.record.DecisionRecord;
import dev.flotilla.kv.record.FenceRecord;
import dev.flotilla.kv.record.IntentHeader;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Executes the steps of two-phase commit in the group of the transaction's primary slot ("anchor"
 * on the wire), which decides the outcome. Commit executes this group's part of the transaction,
 * stores the decision and releases the transaction's reservations. Forget deletes the decision once
 * it is no longer needed. Abort raises the slot's fence.
 */
public final class PrimarySteps {
  private static final CommandResult OK =
      CommandResult.newBuilder().setStatus(Status.STATUS_OK).build();

  /** The response that a session stores for a successful transaction whose results are not kept. */
  private static final CommandResult OK_WITHOUT_RESULTS =
      OK.toBuilder().setResultsOmitted(true).build();

  /** The entry for one Commit's sequence number in the client's retry session. */
  public interface SessionEntry {
    /** Returns the response to give if the sequence number is not new, and null otherwise. */
    @Nullable CommandResult previousResponse();

    void storeResponse(CommandResult response);
  }

  private final TxnGroup group;

  private final RecordStore records;

  public PrimarySteps(TxnGroup group, RecordStore records) {
    this.group = group;
    this.records = records;
  }

  /**
   * Executes a Commit, or returns the stored response to a duplicate. The Commit's {@link Keep}
   * selects what the session stores: all results, only the outcome, or nothing for a read-only
   * transaction.
   *
   * @param session the session entry, or null if the command has no session
   */
  public CommandResult commit(Commit commit, @Nullable SessionEntry session) {
    String problem = StepChecks.validate(commit, session != null);
    if (problem != null) {
      return StepChecks.invalid(problem);
    }
    int primarySlot = commit.getAttempt().getAnchorSlot();
    if (!group.serves(primarySlot)) {
      return group.notServedResult(primarySlot);
    }
    if (session == null || commit.getKeep() == Keep.KEEP_NOTHING) {
      return execute(commit);
    }
    CommandResult response = session.previousResponse();
    if (response == null) {
      response = execute(commit);
      if (response.getStatus() == Status.STATUS_OK) {
        session.storeResponse(
            commit.getKeep() == Keep.KEEP_OUTCOME ? OK_WITHOUT_RESULTS : response);
      } else if (response.hasFailedOp()) {
        session.storeResponse(response);
        if (commit.getKeep() == Keep.KEEP_RESULTS) {
          // Transactions that keep no results are not counted here: they are batches of Redis
          // commands, and the balancer counts each rejected command itself.
          group.quotas().countIfRefusal(response);
        }
      }
    }
    // The response lists the locks whose writes the coordinator must now apply. Each retry of a
    // transaction is a new attempt with separate locks. If an earlier attempt has committed, this
    // one gets the stored success, but has no decision and so lists no locks: applying them would
    // repeat the writes.
    DecisionRecord decision = decision(commit.getAttempt());
    return decision == null ? response : response.toBuilder().addAllLocks(decision.locks()).build();
  }

  private CommandResult execute(Commit commit) {
    // An operation has failed in another group's Prepare, and that failure becomes the response.
    if (commit.hasFailure()) {
      return UntypedMessages.fromStored(commit.getFailure());
    }
    SubTransaction subTxn =
        new SubTransaction(group, records, commit.getPart(), commit.getKeep(), group.clockMillis());
    // A Commit lists the locks that the transaction has taken in earlier steps, if any.
    CommandResult refusal = commit.getLocksCount() == 0 ? null : checkFence(commit);
    refusal = refusal != null ? refusal : subTxn.validate();
    refusal = refusal != null ? refusal : subTxn.checkLockConflicts(_ -> true);
    if (refusal != null) {
      return refusal;
    }
    CommandResult response = subTxn.evaluate();
    if (!response.hasFailedOp() && commit.getPreparedCount() > 0) {
      response = mergeResults(commit, response.getResultsList());
    }
    // A growth report in a result states the bytes that the transaction adds, in one group, under a
    // key prefix whose storage quota is full. The quota is checked here against the sum of all
    // reports, because one group may free what another adds. A transaction that also removes a key
    // may add bytes until the usage reaches 1.5 times the quota.
    if (TxnQuotaCheck.hasGrowthReports(response)) {
      response = TxnQuotaCheck.check(response, subTxn.removesKey());
    }
    if (response.hasFailedOp()) {
      return response;
    }
    group.reservations().release(commit.getClaim());
    if (commit.getKeep() == Keep.KEEP_NOTHING) {
      return response;
    }
    Set<Integer> changed = subTxn.store();
    if (commit.getLocksCount() > 0) {
      records.replace(
          KeyCodec.decision(commit.getAttempt()),
          null,
          DecisionRecord.of(group.clockMillis(), commit.getLocksList()));
      changed.add(commit.getAttempt().getAnchorSlot());
      decidePrimaryLock(commit.getAttempt(), true);
    }
    changed.forEach(group::raiseRevision);
    return response;
  }

  /**
   * Returns a rejection if the attempt may have lost its locks through an abort or a restore, and
   * null otherwise. A restore drops all locks, and raises all slots' revisions to {@code
   * restoreRevision}, so a lock's number shows whether the lock predates the restore.
   */
  private @Nullable CommandResult checkFence(Commit commit) {
    Attempt attempt = commit.getAttempt();
    if (decision(attempt) != null) {
      return StepChecks.invalid("this attempt has committed under another number");
    }
    if (commit.getLarge()) {
      return holdsPrimaryLock(commit)
          ? null
          : CommandResult.newBuilder().setStatus(Status.STATUS_FENCED).build();
    }
    FenceRecord fence = records.fence(attempt.getAnchorSlot());
    boolean mayBeAborted = attempt.getBallot() <= fence.ballot();
    boolean precedesRestore =
        commit.getLocksList().stream()
            .anyMatch(lock -> lock.getNumber() <= fence.restoreRevision());
    return mayBeAborted || precedesRestore
        ? CommandResult.newBuilder()
            .setStatus(Status.STATUS_FENCED)
            .setFence(fence.ballot())
            .build()
        : null;
  }

  private boolean holdsPrimaryLock(Commit commit) {
    int primarySlot = commit.getAttempt().getAnchorSlot();
    IntentHeader primary = records.intents().header(primarySlot, commit.getAttempt());
    return primary != null
        && primary.isUndecided()
        && commit
            .getLocksList()
            .contains(
                SlotLock.newBuilder().setSlot(primarySlot).setNumber(primary.lockNumber()).build());
  }

  /** Stores the outcome in the primary lock, which only a large transaction has. */
  private void decidePrimaryLock(Attempt attempt, boolean commits) {
    IntentHeader primary = records.intents().header(attempt.getAnchorSlot(), attempt);
    if (primary != null) {
      records.setHeader(attempt.getAnchorSlot(), attempt, primary.withOutcome(commits));
      group.raiseRevision(attempt.getAnchorSlot());
    }
  }

  /**
   * Merges this group's results with the other groups' ("prepared") in operation order, or returns
   * an error if they are too large for a session.
   */
  private static CommandResult mergeResults(Commit commit, List<CommandResult> localResults) {
    CommandResult.Builder all = OK.toBuilder();
    long valueBytes = 0;
    int localIndex = 0;
    for (int position = 0; position < localResults.size() + commit.getPreparedCount(); position++) {
      boolean isLocal =
          localIndex < localResults.size()
              && StepChecks.position(commit.getPart(), localIndex) == position;
      CommandResult result =
          isLocal ? localResults.get(localIndex++) : commit.getPrepared(position - localIndex);
      valueBytes += result.getValue().size();
      if (valueBytes > TxnLimits.MAX_STORED_RESULT_BYTES) {
        return SubTransaction.tooLarge(position, valueBytes);
      }
      all.addResults(result);
    }
    return all.build();
  }

  public CommandResult abort(Attempt attempt) {
    CommandResult refusal = checkAttempt(attempt);
    if (refusal != null) {
      return refusal;
    }
    DecisionRecord decision = decision(attempt);
    if (decision != null) {
      return OK.toBuilder().addAllLocks(decision.locks()).build();
    }
    int primarySlot = attempt.getAnchorSlot();
    IntentHeader primary = records.intents().header(primarySlot, attempt);
    if (primary != null
        && primary.isUndecided()
        && group.clockMillis() < primary.leaseUntilMillis()) {
      return CommandResult.newBuilder().setStatus(Status.STATUS_IN_PROGRESS).build();
    }
    decidePrimaryLock(attempt, false);
    FenceRecord fence = records.fence(primarySlot);
    if (fence.ballot() < attempt.getBallot()) {
      records.setFence(primarySlot, new FenceRecord(attempt.getBallot(), fence.restoreRevision()));
      group.raiseRevision(primarySlot);
    }
    return OK;
  }

  public CommandResult forget(Forget forget) {
    if (forget.getAttemptsCount() > TxnLimits.MAX_CLEANUP_BATCH_SIZE) {
      return StepChecks.invalid(
          "up to " + TxnLimits.MAX_CLEANUP_BATCH_SIZE + " attempts fit one command");
    }
    for (Attempt attempt : forget.getAttemptsList()) {
      CommandResult refusal = checkAttempt(attempt);
      if (refusal != null) {
        return refusal;
      }
    }
    for (Attempt attempt : forget.getAttemptsList()) {
      DecisionRecord decision = decision(attempt);
      if (decision != null) {
        records.replace(KeyCodec.decision(attempt), decision, null);
        group.raiseRevision(attempt.getAnchorSlot());
      }
    }
    return OK;
  }

  private @Nullable CommandResult checkAttempt(Attempt attempt) {
    String problem = StepChecks.validate(attempt);
    if (problem != null) {
      return StepChecks.invalid(problem);
    }
    return group.serves(attempt.getAnchorSlot())
        ? null
        : group.notServedResult(attempt.getAnchorSlot());
  }

  private @Nullable DecisionRecord decision(Attempt attempt) {
    return records.locks().decisions().get(KeyCodec.decision(attempt));
  }
}
