package dev.flotilla.kv.txn;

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
import dev.flotilla.proto.operation.TxnLimits;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Executes the steps of two-phase commit in the group of the transaction's primary slot ("anchor"
 * on the wire), which decides the outcome. Commit executes this group's part of the transaction and
 * stores the decision, and Forget deletes the decision once it is no longer needed. Abort raises
 * the slot's fence, the highest ballot (the number that orders attempts by age) that can no longer
 * commit. A successful Commit also releases the transaction's advisory key reservations ("claims"
 * on the wire).
 */
public final class AnchorSteps {
  private static final CommandResult OK =
      CommandResult.newBuilder().setStatus(Status.STATUS_OK).build();

  /** The response that a session stores for a successful transaction whose results are not kept. */
  private static final CommandResult OUTCOME = OK.toBuilder().setResultsOmitted(true).build();

  /**
   * The entry for one Commit's sequence number in the client's session, which deduplicates retries.
   */
  public interface Answers {
    /** Returns the response to give if the sequence number is not new, and null otherwise. */
    @Nullable CommandResult earlier();

    void remember(CommandResult answer);
  }

  private final TxnGroup group;
  private final RecordStore records;

  public AnchorSteps(TxnGroup group, RecordStore records) {
    this.group = group;
    this.records = records;
  }

  /**
   * Executes a Commit, or returns the stored response to a duplicate.
   *
   * @param session the session entry, or null if the command has no session
   */
  public CommandResult commit(Commit commit, @Nullable Answers session) {
    String problem = StepChecks.of(commit, session != null);
    if (problem != null) {
      return StepChecks.invalid(problem);
    }
    int anchor = commit.getAttempt().getAnchorSlot();
    if (!group.serves(anchor)) {
      return group.refusal(anchor);
    }
    if (session == null || commit.getKeep() == Keep.KEEP_NOTHING) {
      return execute(commit);
    }
    CommandResult answer = session.earlier();
    if (answer == null) {
      answer = execute(commit);
      if (answer.getStatus() == Status.STATUS_OK) {
        session.remember(commit.getKeep() == Keep.KEEP_OUTCOME ? OUTCOME : answer);
      } else if (answer.hasFailedOp()) {
        session.remember(answer);
        if (commit.getKeep() == Keep.KEEP_RESULTS) {
          // Transactions that keep no results are batches of Redis commands, which the balancer
          // checks against quotas individually.
          group.quotas().countIfRefusal(answer);
        }
      }
    }
    // The session's response may come from another attempt. Only this attempt's own decision
    // commits its locks.
    DecisionRecord decision = decision(commit.getAttempt());
    return decision == null ? answer : answer.toBuilder().addAllLocks(decision.locks()).build();
  }

  private CommandResult execute(Commit commit) {
    if (commit.hasFailure()) {
      return commit.getFailure();
    }
    PartDraft draft =
        new PartDraft(group, records, commit.getPart(), commit.getKeep(), group.clockMillis());
    CommandResult refusal = commit.getLocksCount() == 0 ? null : fenced(commit);
    refusal = refusal != null ? refusal : draft.admit();
    refusal = refusal != null ? refusal : draft.blocked(_ -> true);
    if (refusal != null) {
      return refusal;
    }
    CommandResult answer = draft.evaluate();
    if (!answer.hasFailedOp() && commit.getPreparedCount() > 0) {
      answer = merged(commit, answer.getResultsList());
    }
    if (TxnGrowth.isReported(answer)) {
      answer = TxnGrowth.judge(answer, draft.removesKey());
    }
    if (answer.hasFailedOp()) {
      return answer;
    }
    group.claims().end(commit.getClaim());
    if (commit.getKeep() == Keep.KEEP_NOTHING) {
      return answer;
    }
    Set<Integer> changed = draft.store();
    if (commit.getLocksCount() > 0) {
      records.replace(
          KeyCodec.decision(commit.getAttempt()),
          null,
          DecisionRecord.of(group.clockMillis(), commit.getLocksList()));
      changed.add(commit.getAttempt().getAnchorSlot());
      decidePrimaryLock(commit.getAttempt(), true);
    }
    changed.forEach(group::raiseRevision);
    return answer;
  }

  /** Returns a rejection if the attempt may have lost its locks, and null otherwise. */
  private @Nullable CommandResult fenced(Commit commit) {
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
        commit.getLocksList().stream().anyMatch(lock -> lock.getNumber() <= fence.floor());
    return mayBeAborted || precedesRestore
        ? CommandResult.newBuilder()
            .setStatus(Status.STATUS_FENCED)
            .setFence(fence.ballot())
            .build()
        : null;
  }

  private boolean holdsPrimaryLock(Commit commit) {
    int anchor = commit.getAttempt().getAnchorSlot();
    IntentHeader primary = records.intents().header(anchor, commit.getAttempt());
    return primary != null
        && primary.isUndecided()
        && commit
            .getLocksList()
            .contains(SlotLock.newBuilder().setSlot(anchor).setNumber(primary.number()).build());
  }

  /**
   * Stores the outcome in the primary lock, if there is one. Only a large transaction, which stores
   * its locks as intents over several log entries, has a primary lock.
   */
  private void decidePrimaryLock(Attempt attempt, boolean commits) {
    IntentHeader primary = records.intents().header(attempt.getAnchorSlot(), attempt);
    if (primary != null) {
      records.setHeader(attempt.getAnchorSlot(), attempt, primary.decided(commits));
      group.raiseRevision(attempt.getAnchorSlot());
    }
  }

  /**
   * Merges the results of all groups in operation order, or returns an error if they are too large
   * for a session.
   */
  private static CommandResult merged(Commit commit, List<CommandResult> own) {
    CommandResult.Builder all = OK.toBuilder();
    long valueBytes = 0;
    int taken = 0;
    for (int position = 0; position < own.size() + commit.getPreparedCount(); position++) {
      boolean isOwn =
          taken < own.size() && StepChecks.position(commit.getPart(), taken) == position;
      CommandResult result = isOwn ? own.get(taken++) : commit.getPrepared(position - taken);
      valueBytes += result.getValue().size();
      if (valueBytes > TxnLimits.MAX_KEPT_VALUE_BYTES) {
        return PartDraft.tooLarge(position, valueBytes);
      }
      all.addResults(result);
    }
    return all.build();
  }

  public CommandResult abort(Attempt attempt) {
    CommandResult refusal = refusal(attempt);
    if (refusal != null) {
      return refusal;
    }
    DecisionRecord decision = decision(attempt);
    if (decision != null) {
      return OK.toBuilder().addAllLocks(decision.locks()).build();
    }
    int anchor = attempt.getAnchorSlot();
    IntentHeader primary = records.intents().header(anchor, attempt);
    if (primary != null
        && primary.isUndecided()
        && group.clockMillis() < primary.leaseUntilMillis()) {
      return CommandResult.newBuilder().setStatus(Status.STATUS_IN_PROGRESS).build();
    }
    decidePrimaryLock(attempt, false);
    FenceRecord fence = records.fence(anchor);
    if (fence.ballot() < attempt.getBallot()) {
      records.setFence(anchor, new FenceRecord(attempt.getBallot(), fence.floor()));
      group.raiseRevision(anchor);
    }
    return OK;
  }

  public CommandResult forget(Forget forget) {
    if (forget.getAttemptsCount() > TxnLimits.MAX_ATTEMPTS) {
      return StepChecks.invalid("up to " + TxnLimits.MAX_ATTEMPTS + " attempts fit one command");
    }
    for (Attempt attempt : forget.getAttemptsList()) {
      CommandResult refusal = refusal(attempt);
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

  private @Nullable CommandResult refusal(Attempt attempt) {
    String problem = StepChecks.of(attempt);
    if (problem != null) {
      return StepChecks.invalid(problem);
    }
    return group.serves(attempt.getAnchorSlot()) ? null : group.refusal(attempt.getAnchorSlot());
  }

  private @Nullable DecisionRecord decision(Attempt attempt) {
    return records.locks().decisions().get(KeyCodec.decision(attempt));
  }
}
