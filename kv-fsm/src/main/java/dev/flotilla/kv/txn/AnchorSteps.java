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

/** The steps in the group of a transaction's anchor, where its outcome is decided. */
public final class AnchorSteps {
  private static final CommandResult OK =
      CommandResult.newBuilder().setStatus(Status.STATUS_OK).build();

  /** What a session keeps of a success if it keeps only the outcome. */
  private static final CommandResult OUTCOME = OK.toBuilder().setResultsOmitted(true).build();

  /** The anchor's session, for the number of one Commit. */
  public interface Answers {
    /** The answer if the number is not new; otherwise null. */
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
   * @param session null if the command has none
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
          // The others are batches of Redis commands, which their balancer judges one by one.
          group.quotas().countIfRefusal(answer);
        }
      }
    }
    // The session's answer may be another attempt's. Only its own decision commits its locks.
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

  /** The refusal if the attempt's locks may be gone; otherwise null. */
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

  /** Only a large transaction has a primary lock. */
  private void decidePrimaryLock(Attempt attempt, boolean commits) {
    IntentHeader primary = records.intents().header(attempt.getAnchorSlot(), attempt);
    if (primary != null) {
      records.setHeader(attempt.getAnchorSlot(), attempt, primary.decided(commits));
      group.raiseRevision(attempt.getAnchorSlot());
    }
  }

  /** The results of all parts in the transaction's order, unless a session cannot keep them. */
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
