package dev.flotilla.simulation.check;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.List;

/** Checks the command and query results of one group. Throws a violation for a wrong result. */
public interface CommandChecker {

  /** Called once for each entry, in order, when the first replica has applied it. */
  void applied(CommittedEntry entry, List<byte[]> results) throws InvalidProtocolBufferException;

  /** Called for each answer to a query. */
  void queried(int node, byte[] result) throws InvalidProtocolBufferException;
}
