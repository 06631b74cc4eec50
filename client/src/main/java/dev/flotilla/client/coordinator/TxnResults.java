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

/** Collects the results of a transaction's {@linkplain TxnPart parts} and builds the response. */
final class TxnResults {
  private final TxnPlan plan;
  private final @Nullable CommandResult[] results;

  TxnResults(TxnPlan plan) {
    this.plan = plan;
    this.results = new CommandResult[plan.ops().size()];
  }

  /** Throws {@code IllegalStateException} unless there is one result for each operation. */
  void add(TxnPart part, List<CommandResult> partResults) {
    requireCount(partResults, part.positions().size());
    for (int i = 0; i < partResults.size(); i++) {
      results[part.positions().get(i)] = partResults.get(i);
    }
  }

  private static void requireCount(List<CommandResult> results, int operations) {
    if (results.size() != operations) {
      throw new IllegalStateException(
          "a group gave " + results.size() + " results for " + operations + " operations");
    }
  }

  /** Returns the results collected so far, in the order of their operations. */
  List<CommandResult> collectedResults() {
    return Arrays.stream(results).filter(Objects::nonNull).toList();
  }

  /**
   * Returns a failure for the first operation at which the returned values exceed the limit of one
   * response, or null. The total is checked here because a group sees only its own part.
   */
  @Nullable CommandResult sizeLimitFailure() {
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

  /** Returns the size of a key's value and of its sub-records. */
  private static long bytesOf(CommandResult result) {
    long bytes = result.getValue().size();
    for (int i = 0; i < result.getPartsCount(); i++) {
      bytes += result.getParts(i).getContent().size();
    }
    return bytes;
  }

  /** Returns whether a delete among the results so far found an existing key. */
  boolean hasDeletedKey() {
    for (int op = 0; op < results.length; op++) {
      CommandResult result = results[op];
      if (result != null && result.getExisted() && plan.ops().get(op).hasDelete()) {
        return true;
      }
    }
    return false;
  }

  /** Returns the response to a snapshot read whose parts have all been added. */
  KvAnswer snapshotAnswer(StepAnswer primary) {
    CommandResult tooLarge = sizeLimitFailure();
    return tooLarge == null
        ? new KvAnswer.Committed(primary.group(), primary.term(), collectedResults())
        : opFailed(primary, tooLarge);
  }

  /** Converts the primary's reply to the Commit, which must not be a transient rejection. */
  KvAnswer commitAnswer(TxnPart primaryPart, StepAnswer primary) {
    CommandResult result = primary.result();
    if (!primary.isOk()) {
      return failureAnswer(primary);
    }
    // The stored response to a repeated commit may lack the operations' results.
    if (result.getResultsOmitted()) {
      return new KvAnswer.Committed(primary.group(), primary.term(), List.of());
    }
    if (plan.keepsResults()) {
      // The primary stores the results to deduplicate retries. They may come from an earlier
      // attempt, so they replace those collected here.
      requireCount(result.getResultsList(), results.length);
      return new KvAnswer.Committed(primary.group(), primary.term(), result.getResultsList());
    }
    add(primaryPart, result.getResultsList());
    return plan.writes()
        ? new KvAnswer.Committed(primary.group(), primary.term(), collectedResults())
        : snapshotAnswer(primary);
  }

  /** Returns the response for a step that has a failed operation, or is invalid as a whole. */
  KvAnswer failureAnswer(StepAnswer step) {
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
