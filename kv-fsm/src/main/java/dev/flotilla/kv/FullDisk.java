package dev.flotilla.kv;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.kv.move.MoveExecutor;
import dev.flotilla.kv.quota.QuotaSteps;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Command;
import java.util.function.Predicate;

/** Classifies the commands that a group still accepts when its disk is nearly full. */
final class FullDisk {
  private FullDisk() {}

  /**
   * Returns whether the command frees disk space. Deletes, flushes, ticks (which remove expired
   * keys), outgoing slot migrations and quota commands do. The steps that end a two-phase commit
   * (Abort, Resolve to release its locks, and Forget to delete its decision) also count, because
   * the transaction's keys can be neither read nor deleted while they are locked. So does a step
   * that stores no value: its transaction may delete keys in other groups, and would fail if this
   * group rejected the step.
   */
  static boolean freesSpace(byte[] bytes) {
    Command command = Messages.parse(Command.parser(), bytes);
    return command != null
        && (command.hasDelete()
            || command.hasTick()
            || command.hasPin() // A pin stores nothing, and exports must work on a full disk.
            || command.hasResolve()
            || command.hasForget()
            || command.hasAbort()
            || command.hasPrepareFlush()
            // An empty batch cancels a write that timed out, for whose keys even a delete waits.
            || (command.hasBatch() && command.getBatch().getCommandsCount() == 0)
            || command.hasRangeStep()
            || isTransactionStepWithOnly(command, FullDisk::storesNothing)
            // The commands that migrate slots, and those that manage storage quotas and evict keys,
            // are other message types, which parse as a Command without an operation.
            || (command.getOpCase() == Command.OpCase.OP_NOT_SET
                && (MoveExecutor.freesSpace(bytes) || QuotaSteps.parse(bytes) != null)));
  }

  /**
   * Returns whether the command writes data but helps to free space. One case is an expiry change,
   * which rewrites the key's record. The other is a put that removes elements from a Redis
   * collection, which a group cannot tell from other puts, so the balancer flags it with {@code
   * makes_room}. Marks count too: their number is bounded, and a WATCH may precede a delete.
   */
  static boolean leadsToSpace(byte[] bytes) {
    Command command = Messages.parse(Command.parser(), bytes);
    return command != null
        && (changesOnlyExpiry(command)
            || onlyMarks(command)
            || isTransactionStepWithOnly(
                command, op -> storesNothing(op) || changesOnlyExpiry(op) || op.getMakesRoom()));
  }

  private static boolean onlyMarks(Command command) {
    return command.hasMarkAbsent()
        || (command.getBatch().getCommandsCount() > 0
            && command.getBatch().getCommandsList().stream().allMatch(Command::hasMarkAbsent));
  }

  private static boolean changesOnlyExpiry(Command command) {
    return CommandOperation.of(command).changesOnlyExpiry();
  }

  private static boolean isTransactionStepWithOnly(Command step, Predicate<Command> allOperations) {
    return (step.hasPrepare() || step.hasCommit() || step.hasLargeStep())
        && CommandOperation.of(step).nestedCommands(step).stream().allMatch(allOperations);
  }

  private static boolean storesNothing(Command op) {
    return op.hasDelete() || CommandOperation.of(op).isReadOnly();
  }
}
