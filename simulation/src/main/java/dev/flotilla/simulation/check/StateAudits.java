package dev.flotilla.simulation.check;

import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.StateAudit;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.UnfinishedPage;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import java.util.List;

/**
 * Consistency checks that scan all records of a simulated group of the sharded store. An intent is
 * a large transaction's stored lock and pending write, and a part is a sub-record of a key, such as
 * a page of a collection's B+tree.
 */
public final class StateAudits {
  private StateAudits() {}

  /**
   * Compares the key counters of the Redis databases with a full scan. Accepts a state machine of
   * any type.
   */
  static void requireRightCounters(StateMachine machine, String where) {
    List<String> wrong =
        machine instanceof KvStateMachine kv ? kv.wrongDatabaseCounts() : List.of();
    if (!wrong.isEmpty()) {
      throw new Violation("the key counters equal a scan", where + ": " + wrong.getFirst());
    }
  }

  /** Checks that no lock, intent or commit decision of any transaction is still stored. */
  public static void requireNothingLeft(StateMachine machine, String rule) {
    Query query = Query.newBuilder().setUnfinished(ListUnfinished.newBuilder().setLimit(9)).build();
    QueryResult left =
        Protobufs.parse(QueryResult.parser(), machine.queryOwn(query.toByteArray(), 0));
    if (left.getStatus() != Status.STATUS_OK
        || !left.getUnfinished().equals(UnfinishedPage.getDefaultInstance())) {
      throw new Violation(rule, Protobufs.oneLine(left));
    }
  }

  /**
   * Checks that each part belongs to a key or an intent or is queued for garbage collection, and
   * that the indexes are complete.
   */
  public static void requireSound(StateMachine machine, String where) {
    StateMachine real =
        machine instanceof CheckedStateMachine checked ? checked.machine() : machine;
    requireRightCounters(real, where);
    StateAudit audit = ((KvStateMachine) real).audit();
    if (!audit.indexesMatch() || audit.stateHash() != real.stateHash()) {
      throw new Violation("no part outlives its key", where + ": " + audit);
    }
  }
}
