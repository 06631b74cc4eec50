package dev.flotilla.simulation.check;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.StateAudit;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.RangeStep;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.UnfinishedPage;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import java.util.List;

/**
 * Consistency checks that scan all records of a simulated group that owns slots. An intent is the
 * stored lock and pending write of a transaction too large for one log entry, and a part is a
 * sub-record of a key, such as a page of a collection's B+tree.
 */
public final class StateAudits {
  private StateAudits() {}

  /**
   * Compares the key counters of the Redis databases with a full scan. Accepts a state machine of
   * any type.
   */
  static void requireCorrectKeyCounts(StateMachine machine, String where) {
    List<String> mismatches =
        machine instanceof KvStateMachine kv ? kv.auditDatabaseCounts() : List.of();
    if (!mismatches.isEmpty()) {
      throw new Violation("the key counters equal a scan", where + ": " + mismatches.getFirst());
    }
  }

  /** Checks that no lock, intent or commit decision of any transaction is still stored. */
  public static void requireNoTransactionState(StateMachine machine, String rule) {
    Query query = Query.newBuilder().setUnfinished(ListUnfinished.newBuilder().setLimit(9)).build();
    // queryOwn runs a privileged, node-internal query.
    QueryResult remaining =
        Protobufs.parse(QueryResult.parser(), machine.queryOwn(query.toByteArray(), 0));
    if (remaining.getStatus() != Status.STATUS_OK
        || !remaining.getUnfinished().equals(UnfinishedPage.getDefaultInstance())) {
      throw new Violation(rule, Protobufs.oneLine(remaining));
    }
  }

  /**
   * Checks that each part belongs to a key or an intent or is queued for garbage collection, and
   * that the state machine's secondary indexes and hash match its records.
   */
  public static void requireConsistent(StateMachine machine, String where) {
    StateMachine unwrapped =
        machine instanceof CheckedStateMachine checked ? checked.machine() : machine;
    requireCorrectKeyCounts(unwrapped, where);
    StateAudit audit = ((KvStateMachine) unwrapped).audit();
    if (!audit.indexesMatch() || audit.stateHash() != unwrapped.stateHash()) {
      throw new Violation("no part outlives its key", where + ": " + audit);
    }
  }

  /**
   * Checks that a restored group does not vouch for a key's absence since an earlier revision. The
   * key's creation may be among the lost writes.
   */
  public static void requireNoOldMark(StateMachine group, ByteString key, long oldRevision) {
    Query.Builder query = Query.newBuilder();
    Command.Builder read = query.getSnapshotBuilder().getPartBuilder().addOpsBuilder();
    read.getReadBuilder().setKey(key).setWithAbsentSince(true);
    byte[] answer = group.query(query.build().toByteArray(), group.clockMillis());
    CommandResult result =
        Protobufs.parse(QueryResult.parser(), answer).getEvaluated().getResults(0);
    if (result.getStatus() == Status.STATUS_NOT_FOUND && result.getAbsentSince() <= oldRevision) {
      throw new Violation(
          "a restore breaks the watches of absent keys",
          key.toStringUtf8() + " counts as absent since " + result.getAbsentSince());
    }
  }

  /** Probes a restored group for a range lock, through the first slot that it serves. */
  public static void requireNoRangeLock(StateMachine group) {
    Query.Builder probe = Query.newBuilder();
    RangeStep.Builder step = probe.getProbeRangeBuilder().addPatterns(KeyPatterns.ALL);
    step.getAttemptBuilder().setBallot(1);
    Status status = Status.STATUS_WRONG_SHARD;
    for (int slot = 0; slot < Slots.COUNT && status == Status.STATUS_WRONG_SHARD; slot++) {
      step.getLockBuilder().setSlot(slot);
      byte[] result = group.query(probe.build().toByteArray(), 0);
      status = Protobufs.parse(QueryResult.parser(), result).getEvaluated().getStatus();
    }
    if (status == Status.STATUS_SLOT_MOVING) {
      throw new Violation("a restore drops range locks", "a group still has one");
    }
  }
}
