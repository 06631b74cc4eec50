package dev.flotilla.simulation.check;

import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.List;

/**
 * Checks the command and query results of one simulated group. The methods throw a {@code
 * Violation} if a result is wrong.
 */
public interface CommandChecker {

  /**
   * Called once for each entry, in order, when the first replica has applied it.
   *
   * @param results the result of each command, because one entry may hold several
   */
  void onApplied(CommittedEntry entry, List<byte[]> results);

  /**
   * Called for each result of a client's query, with the log index that the replica had applied.
   */
  void onQueried(int node, long index, byte[] query, byte[] result);
}
