package dev.flotilla.backup.recover;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.io.IOException;
import java.util.List;

/** How a group of one kind gets the state at which its new history begins. */
interface FirstState {

  /** What the operator must know before confirming, as whole sentences. */
  List<String> notes();

  /** Of all counters that the state continues. */
  long highestNumber();

  /**
   * Builds the state, once.
   *
   * @param empty may be filled and returned; otherwise the engine of a replay is returned
   */
  KvEngine build(AppliedPosition origin, List<Integer> founders, KvEngine empty) throws IOException;
}
