package dev.flotilla.simulation.check;

import static dev.flotilla.simulation.world.Protobufs.oneLine;
import static dev.flotilla.simulation.world.Protobufs.parse;

import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.model.MvccModel;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Violation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks against a reference model that the etcd-compatible MVCC store executes each command once,
 * in log order. Results, revisions and lease expirations are compared. Coverage marks count the
 * situations that a simulation run has reached.
 */
public final class MvccCommandChecker implements CommandChecker {
  private record CommandId(long clientIdHigh, long clientIdLow, long seq) {}

  private final int group;
  private final CoverageMarks marks;
  private final MvccModel model = new MvccModel();

  /**
   * The first result of each command, which the client's session (its deduplication state) must
   * return for every retry.
   */
  private final Map<CommandId, CommandResult> firstResults = new HashMap<>();

  public MvccCommandChecker(int group, CoverageMarks marks) {
    this.group = group;
    this.marks = marks;
  }

  /** Returns the model as of the newest entry that any replica has applied. */
  public MvccModel model() {
    return model;
  }

  @Override
  public void onApplied(CommittedEntry entry, List<byte[]> results) {
    long revision = model.revision();
    // Advances the model's clock, which deletes the keys of expired leases.
    model.beginEntry(entry.term(), entry.stampMillis());
    marks.hitIf(model.revision() > revision, CoverageMark.STORE_LEASE_ENDED);
    for (int i = 0; i < results.size(); i++) {
      checkCommand(
          entry.index(),
          parse(Command.parser(), entry.commands().get(i)),
          parse(CommandResult.parser(), results.get(i)).toBuilder().clearMessage().build());
    }
  }

  private void checkCommand(long index, Command command, CommandResult result) {
    if (command.getSeq() == 0) {
      compare(index, command, result);
      return;
    }
    if (result.getStatus() == Status.STATUS_SESSION_EXPIRED) {
      marks.hit(CoverageMark.SESSION_EXPIRED);
      return;
    }
    CommandId commandId =
        new CommandId(command.getClientIdHigh(), command.getClientIdLow(), command.getSeq());
    CommandResult first = firstResults.putIfAbsent(commandId, result);
    if (first == null) {
      compare(index, command, result);
      return;
    }
    marks.hit(CoverageMark.ANSWERED_FROM_SESSION);
    if (!first.equals(result)) {
      throw new Violation(
          "each (client, seq) takes effect once",
          "g%d: %s gave {%s} and at %d {%s}"
              .formatted(group, commandId, oneLine(first), index, oneLine(result)));
    }
  }

  private void compare(long index, Command command, CommandResult result) {
    long revision = model.revision();
    CommandResult expected = model.execute(withLeaseId(command, result));
    marks.hitIf(model.revision() > revision && command.hasTxn(), CoverageMark.TRANSACTION_WROTE);
    marks.hitIf(
        expected.getStatus() != Status.STATUS_OK && command.hasTxn(),
        CoverageMark.TRANSACTION_REFUSED);
    marks.hitIf(
        command.hasRenewLeases() && expected.getTtlSeconds(0) > 0,
        CoverageMark.STORE_LEASE_RENEWED);
    if (!expected.equals(result)) {
      throw new Violation(
          "the ordered store does what its model does",
          "g%d at %d: {%s} gave {%s}, not {%s}"
              .formatted(group, index, oneLine(command), oneLine(result), oneLine(expected)));
    }
  }

  /**
   * Copies a lease id that the store generated into the grant command, so that the model uses the
   * same id, or rejects the id if it is already in use.
   */
  private static Command withLeaseId(Command command, CommandResult result) {
    return command.hasGrantLease() && command.getGrantLease().getId() == 0
        ? command.toBuilder()
            .setGrantLease(command.getGrantLease().toBuilder().setId(result.getLease()))
            .build()
        : command;
  }

  @Override
  public void onQueried(int node, long index, byte[] query, byte[] result) {
    QueryResult response = parse(QueryResult.parser(), result);
    if (response.getRevision() > model.revision()
        || response.getCompactRevision() > model.compacted()) {
      throw new Violation(
          "no replica is ahead of the log",
          "g%d n%d: {%s} at %d".formatted(group, node, oneLine(response), model.revision()));
    }
  }
}
