package dev.flotilla.simulation.check;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.List;

/**
 * Knows what the commands of one group's state machines mean. Throws a violation when one is wrong.
 */
public interface CommandChecker {

  /** Called once for each entry, in order, when the first replica has applied it. */
  void applied(CommittedEntry entry, List<byte[]> results) throws InvalidProtocolBufferException;

  /** Called for each answer to a query. */
  void queried(int node, byte[] result) throws InvalidProtocolBufferException;
}
