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

/** Looks at all records of a group of the sharded store. */
public final class StateAudits {
  private StateAudits() {}

  /** Compares the databases' key counters with a scan. Any state machine may be passed. */
  static void requireRightCounters(StateMachine machine, String where) {
    List<String> wrong =
        machine instanceof KvStateMachine kv ? kv.wrongDatabaseCounts() : List.of();
    if (!wrong.isEmpty()) {
      throw new Violation("the key counters equal a scan", where + ": " + wrong.getFirst());
    }
  }

  /** No lock, header of intents or decision may be stored. */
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
   * Each part must belong to a key or an intent, or be due for the sweep, and the indexes must be
   * complete.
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
