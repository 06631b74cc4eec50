package dev.flotilla.backup.recover;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.io.IOException;
import java.util.List;

/** Builds the state from which a group restarts after a recovery from quorum loss. */
interface InitialState {

  /** Returns the warnings that the operator must see before confirming, as complete sentences. */
  List<String> warnings();

  /**
   * Returns the highest value of any counter in the state, such as a revision or the slot table's
   * version. The recovered group's counters resume above this value.
   */
  long highestCounter();

  /**
   * Builds the state. May be called only once.
   *
   * @param origin the position at which the new log begins
   * @param initialVoters the node ids of the new voters
   * @param empty an empty engine that this method may fill
   * @return either {@code empty}, or the engine into which the old log was replayed
   */
  KvEngine build(AppliedPosition origin, List<Integer> initialVoters, KvEngine empty)
      throws IOException;
}
