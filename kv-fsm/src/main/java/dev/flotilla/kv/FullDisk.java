package dev.flotilla.kv;

import dev.flotilla.kv.move.MoveExecutor;
import dev.flotilla.kv.quota.QuotaSteps;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.CommandOperation;
import java.util.function.Predicate;

/** The commands that a group still accepts when its disk is nearly full. */
final class FullDisk {
  private FullDisk() {}

  /**
   * Deletes free disk space, and so do ticks, which remove expired keys, moves to others, and
   * quotas. The steps that end a transaction count too: until they apply, its keys can be neither
   * read nor deleted. So do the parts of a transaction that store no value, because a group cannot
   * tell whether its checks guard deletes elsewhere.
   */
  static boolean freesSpace(byte[] bytes) {
    Command command = Messages.parse(Command.parser(), bytes);
    return command != null
        && (command.hasDelete()
            || command.hasTick()
            || command.hasResolve()
            || command.hasForget()
            || command.hasAbort()
            || isStepOf(command, FullDisk::storesNothing)
            || (command.getOpCase() == Command.OpCase.OP_NOT_SET
                && (MoveExecutor.freesSpace(bytes) || QuotaSteps.parse(bytes) != null)));
  }

  /**
   * A new expiry writes its record again. Only the sender of a put knows that it takes something
   * out of a collection.
   */
  static boolean leadsToSpace(byte[] bytes) {
    Command command = Messages.parse(Command.parser(), bytes);
    return command != null
        && (changesOnlyExpiry(command)
            || isStepOf(
                command, op -> storesNothing(op) || changesOnlyExpiry(op) || op.getMakesRoom()));
  }

  private static boolean changesOnlyExpiry(Command command) {
    return CommandOperation.of(command).changesOnlyExpiry();
  }

  private static boolean isStepOf(Command step, Predicate<Command> allOperations) {
    return (step.hasPrepare() || step.hasCommit() || step.hasLargeStep())
        && CommandOperation.of(step).inner(step).stream().allMatch(allOperations);
  }

  private static boolean storesNothing(Command op) {
    return op.hasDelete() || CommandOperation.of(op).onlyReads();
  }
}
