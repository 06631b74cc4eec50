package dev.flotilla.simulation.check;

import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.StateAudit;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.world.Violation;

/** Looks at all records of a group of the sharded store. */
public final class StateAudits {
  private StateAudits() {}

  /** Each part must belong to a key or be due for the sweep, and the indexes must be complete. */
  public static void requireSound(StateMachine machine, String where) {
    StateMachine real =
        machine instanceof CheckedStateMachine checked ? checked.machine() : machine;
    StateAudit audit = ((KvStateMachine) real).audit();
    if (!audit.indexesMatch() || audit.stateHash() != real.stateHash()) {
      throw new Violation("no part outlives its key", where + ": " + audit);
    }
  }
}
