package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Collects the results of a transaction's parts, and turns them into its answer. */
final class TxnResults {
  private final TxnPlan plan;
  private final @Nullable CommandResult[] results;

  TxnResults(TxnPlan plan) {
    this.plan = plan;
    this.results = new CommandResult[plan.ops().size()];
  }

  /**
   * @throws IllegalStateException unless there is one result for each operation
   */
  void add(TxnPart part, List<CommandResult> ofPart) {
    requireCount(ofPart, part.positions().size());
    for (int i = 0; i < ofPart.size(); i++) {
      results[part.positions().get(i)] = ofPart.get(i);
    }
  }

  private static void requireCount(List<CommandResult> results, int operations) {
    if (results.size() != operations) {
      throw new IllegalStateException(
          "a group gave " + results.size() + " results for " + operations + " operations");
    }
  }

  /** In the order of their operations. */
  List<CommandResult> soFar() {
    return Arrays.stream(results).filter(Objects::nonNull).toList();
  }

  /**
   * The failure of the first operation at which the values exceed their limit; null = they do not.
   * A group can check only its own part.
   */
  @Nullable CommandResult excess() {
    long bytes = 0;
    for (int op = 0; op < results.length; op++) {
      CommandResult result = results[op];
      bytes += result == null ? 0 : bytesOf(result);
      if (bytes > plan.valueLimit()) {
        return CommandResult.newBuilder()
            .setStatus(Status.STATUS_VALUE_TOO_LARGE)
            .setFailedOp(op)
            .setNumber(bytes)
            .build();
      }
    }
    return null;
  }

  private static long bytesOf(CommandResult result) {
    long bytes = result.getValue().size();
    for (int i = 0; i < result.getPartsCount(); i++) {
      bytes += result.getParts(i).getContent().size();
    }
    return bytes;
  }

  /** Whether a delete of the parts that have been added has found its key. */
  boolean hasDeletedKey() {
    for (int op = 0; op < results.length; op++) {
      CommandResult result = results[op];
      if (result != null && result.getExisted() && plan.ops().get(op).hasDelete()) {
        return true;
      }
    }
    return false;
  }

  /** The answer of a snapshot whose parts have all been added. */
  KvAnswer ofSnapshot(StepAnswer anchor) {
    CommandResult excess = excess();
    return excess == null
        ? new KvAnswer.Committed(anchor.group(), anchor.term(), soFar())
        : opFailed(anchor, excess);
  }

  /** The answer that a Commit gives, if it is no refusal. */
  KvAnswer ofCommit(TxnPart local, StepAnswer anchor) {
    CommandResult result = anchor.result();
    if (!anchor.isOk()) {
      return ofFailure(anchor);
    }
    if (result.getResultsOmitted()) {
      return new KvAnswer.Committed(anchor.group(), anchor.term(), List.of());
    }
    if (plan.keepsResults()) {
      // They may be those of an earlier attempt, so this attempt's own do not count.
      requireCount(result.getResultsList(), results.length);
      return new KvAnswer.Committed(anchor.group(), anchor.term(), result.getResultsList());
    }
    add(local, result.getResultsList());
    return plan.writes()
        ? new KvAnswer.Committed(anchor.group(), anchor.term(), soFar())
        : ofSnapshot(anchor);
  }

  /** The answer for a step in which an operation has failed, or which is invalid as a whole. */
  KvAnswer ofFailure(StepAnswer step) {
    if (step.result().hasFailedOp()) {
      return opFailed(step, step.result());
    }
    if (KvAnswer.of(step.group(), step.term(), step.result()) instanceof KvAnswer.Failed failed) {
      return failed;
    }
    throw new IllegalStateException("a failure names no operation");
  }

  private KvAnswer opFailed(StepAnswer from, CommandResult failure) {
    int group = from.group();
    KvAnswer cause =
        failure.getStatus() == Status.STATUS_VALUE_TOO_LARGE
            ? KvAnswer.Failed.notApplied(
                group,
                from.term(),
                FailureCode.TOO_LARGE,
                "with this operation the transaction would return more than "
                    + plan.valueLimit()
                    + " bytes of values")
            : KvAnswer.of(group, from.term(), failure);
    return new KvAnswer.OpFailed(group, from.term(), failure.getFailedOp(), cause);
  }
}
