package dev.flotilla.kv.txn;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.operation.TxnAnswer;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Validates the steps of two-phase commit without reading any state. Each validation method returns
 * an error message, or null if its input is valid.
 */
public final class StepChecks {
  private static final Set<Status> FAILURES =
      EnumSet.of(
          Status.STATUS_CONDITION_FAILED,
          Status.STATUS_OUT_OF_BOUNDS,
          Status.STATUS_NOT_A_NUMBER,
          Status.STATUS_VALUE_TOO_LARGE,
          Status.STATUS_INVALID);

  private StepChecks() {}

  public static CommandResult invalid(String problem) {
    return CommandResult.newBuilder().setStatus(Status.STATUS_INVALID).setMessage(problem).build();
  }

  static @Nullable String validate(Prepare prepare) {
    String problem = validate(prepare.getAttempt());
    return problem != null ? problem : validate(prepare.getPart(), prepare.getKeep());
  }

  public static @Nullable String validate(LargeStep step) {
    int records = 0;
    for (Command op : step.getOpsList()) {
      List<PartEdit> edits = op.getPut().getEditsList();
      records += Math.max(1, edits.size());
      boolean isAllowed =
          switch (step.getKind()) {
            case KIND_LOCK -> op.hasCheck();
            case KIND_STAGE -> op.hasPut() && edits.stream().allMatch(StepChecks::isWholePage);
            case KIND_PREPARE -> CommandOperation.of(op).isWrite() && edits.isEmpty();
            default -> false;
          };
      if (!isAllowed) {
        return "this step cannot hold that operation";
      }
    }
    return records > TxnLimits.MAX_LARGE_STEP_RECORDS
            || CommandOperation.bytesOfAll(step.getOpsList()) > TxnLimits.MAX_BYTES
            || step.getStartMillis() < 0
        ? "the step's size or age is out of range"
        : validate(step.getAttempt());
  }

  private static boolean isWholePage(PartEdit edit) {
    int bytes = edit.getContent().size();
    return edit.getDelete() || (bytes > 0 && bytes <= TxnLimits.maxPartBytes(TxnLimits.MAX_BYTES));
  }

  static @Nullable String validate(Commit commit, boolean hasSession) {
    if (!isSlot(commit.getAttempt().getAnchorSlot())) {
      return "the anchor is no slot";
    }
    if (commit.hasFailure()) {
      CommandResult failure = commit.getFailure();
      return failure.hasFailedOp()
              && FAILURES.contains(failure.getStatus())
              && !failure.hasValue()
              && TxnAnswer.isStorable(failure)
          ? null
          : "the failure is not that of an operation";
    }
    if (commit.getLarge()
        && (commit.getLocksCount() == 0 || commit.getKeep() != Keep.KEEP_OUTCOME)) {
      return "a large transaction lists its locks, and keeps only its outcome";
    }
    String problem =
        commit.getLarge() && commit.getPart().getOpsCount() == 0
            ? null
            : validate(commit.getPart(), commit.getKeep());
    if (problem == null && commit.getLocksCount() > 0) {
      problem =
          hasSession || commit.getKeep() == Keep.KEEP_NOTHING
              ? validate(commit.getAttempt(), commit.getLocksList())
              : "a transaction over several groups needs a session";
    }
    return problem != null ? problem : validatePreparedResults(commit);
  }

  /** Validates the other groups' prepare results, which the commit carries for the session. */
  private static @Nullable String validatePreparedResults(Commit commit) {
    if (commit.getKeep() != Keep.KEEP_RESULTS) {
      return commit.getPreparedCount() == 0 ? null : "these results would not be kept";
    }
    Part part = commit.getPart();
    int totalOps = part.getOpsCount() + commit.getPreparedCount();
    if (totalOps > TxnLimits.MAX_STORED_RESULTS) {
      return tooMany(TxnLimits.MAX_STORED_RESULTS);
    }
    for (CommandResult result : commit.getPreparedList()) {
      if (!TxnAnswer.isStorable(result) || !result.getMessage().isEmpty()) {
        return "a prepared result is out of range";
      }
    }
    return position(part, part.getOpsCount() - 1) < totalOps
        ? null
        : "a prepared result is missing";
  }

  static @Nullable String validate(Attempt attempt, List<SlotLock> locks) {
    if (locks.size() > Slots.COUNT) {
      return "there are more locks than slots";
    }
    for (SlotLock lock : locks) {
      if (!isSlot(lock.getSlot()) || lock.getNumber() < 0) {
        return "a lock's slot or number is out of range";
      }
    }
    return validate(attempt);
  }

  public static @Nullable String validate(Attempt attempt) {
    return attempt.getBallot() > 0
            && attempt.getBallot() <= TxnLimits.MAX_BALLOT
            && isSlot(attempt.getAnchorSlot())
        ? null
        : "the attempt's ballot or anchor is out of range";
  }

  /**
   * Returns the size limit of a step. Earlier releases had a lower limit, and a log entry that they
   * rejected must also be rejected on replay. The higher limit therefore applies only with the
   * part's flag {@code large}, which is unrelated to the flag of that name on a {@link Commit}.
   */
  static int maxBytes(Part part) {
    return part.getLarge() ? TxnLimits.MAX_BYTES : TxnLimits.LEGACY_MAX_BYTES;
  }

  private static @Nullable String validate(Part part, Keep keep) {
    return validate(part, keep, maxBytes(part));
  }

  static @Nullable String validate(Part part, Keep keep, int maxBytes) {
    if (keep == Keep.UNRECOGNIZED) {
      return "this version does not know what the session is to keep";
    }
    int maxOps = keep == Keep.KEEP_RESULTS ? TxnLimits.MAX_STORED_RESULTS : TxnLimits.MAX_OPS;
    if (part.getOpsCount() == 0 || part.getOpsCount() > maxOps) {
      return tooMany(maxOps);
    }
    if (part.getPositionsCount() != 0 && part.getPositionsCount() != part.getOpsCount()) {
      return "each operation needs one position";
    }
    int last = -1;
    long parts = 0;
    for (int i = 0; i < part.getOpsCount(); i++) {
      if (position(part, i) <= last || position(part, i) >= maxOps) {
        return "the positions do not ascend, or are out of range";
      }
      last = position(part, i);
      parts += part.getOps(i).getPut().getEditsCount() + part.getOps(i).getRead().getPartsCount();
    }
    if (parts > TxnLimits.MAX_PARTS) {
      return "a transaction edits and reads up to " + TxnLimits.MAX_PARTS + " parts in one group";
    }
    return CommandOperation.bytesOfAll(part.getOpsList()) > maxBytes
        ? "a transaction has up to " + maxBytes + " bytes of keys and values"
        : null;
  }

  /** Checks the rules that apply to an operation only within a transaction. */
  static @Nullable String validate(Command command, Keep keep) {
    CommandOperation operation = CommandOperation.of(command);
    if (!operation.isAllowedInTransaction()
        || command.hasMarkAbsent()
        || command.getPut().hasUpload()) {
      return "a transaction cannot hold this operation";
    }
    // KEEP_NOTHING marks a read-only transaction.
    if (keep == Keep.KEEP_NOTHING && !operation.isReadOnly()) {
      return "a snapshot cannot write";
    }
    Read read = command.getRead();
    if (read.getAnyType() && keep == Keep.KEEP_RESULTS) {
      return "a session cannot keep the result of a read of any type";
    }
    if (!read.getAnyType() && (read.getPartsCount() > 0 || read.getOmitValue())) {
      return "only a read of any type can ask for parts or omit the value";
    }
    // A restored revision is one that a data import prescribes for the key.
    return command.getPut().getRestoredRevision() != 0
        ? "a transaction cannot choose a revision"
        : null;
  }

  /** Converts an operation's index in one group's list to its position in the whole transaction. */
  static int position(Part part, int index) {
    return part.getPositionsCount() == 0 ? index : part.getPositions(index);
  }

  private static String tooMany(int maxOps) {
    return "a transaction has 1 to " + maxOps + " operations";
  }

  private static boolean isSlot(int slot) {
    return slot >= 0 && slot < Slots.COUNT;
  }
}
