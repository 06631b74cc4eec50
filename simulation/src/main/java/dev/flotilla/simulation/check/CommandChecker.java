package dev.flotilla.simulation.check;

import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.List;

/** Checks the command and query results of one group. Throws a violation for a wrong result. */
public interface CommandChecker {

  /** Called once for each entry, in order, when the first replica has applied it. */
  void applied(CommittedEntry entry, List<byte[]> results);

  /** Called for each answer to a client's query, which the replica gave at a log index. */
  void queried(int node, long index, byte[] query, byte[] result);
}
