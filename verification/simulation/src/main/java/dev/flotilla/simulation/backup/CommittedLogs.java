package dev.flotilla.simulation.backup;

import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.source.v1.CutGroup;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.check.CommandChecker;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Records every log entry that the simulated groups apply, so that restore checks can replay the
 * logs. Also tracks the revisions, log indexes and lease ids that clients may have seen, which a
 * restored cluster must not reuse.
 */
final class CommittedLogs {
  private final Map<Integer, List<CommittedEntry>> logs = new TreeMap<>();
  private final Set<Long> leases = new TreeSet<>();
  private long maxRevisionOrIndex;

  /** Wraps a group's checker so that the applied entries are also recorded here. */
  CommandChecker withRecording(int group, CommandChecker checker) {
    List<CommittedEntry> log = logs.computeIfAbsent(group, _ -> new ArrayList<>());
    return new CommandChecker() {
      @Override
      public void onApplied(CommittedEntry entry, List<byte[]> results) {
        log.add(entry);
        recordRevisionOrIndex(entry.index());
        if (entry.fromClients()) {
          results.forEach(result -> recordResult(group, result));
        }
        checker.onApplied(entry, results);
      }

      @Override
      public void onQueried(int node, long index, byte[] query, byte[] result) {
        checker.onQueried(node, index, query, result);
      }
    };
  }

  private void recordResult(int group, byte[] bytes) {
    // The ids from KEYSPACE on belong to etcd-style groups, and the lower ones to groups that store
    // keys by slot.
    if (group >= Topology.KEYSPACE) {
      CommandResult result = Protobufs.parse(CommandResult.parser(), bytes);
      recordRevisionOrIndex(result.getRevision());
      leases.add(result.getLease());
    } else {
      recordRevisionOrIndex(
          Protobufs.parse(dev.flotilla.proto.kv.v1.CommandResult.parser(), bytes).getRevision());
    }
  }

  void recordRevisionOrIndex(long number) {
    maxRevisionOrIndex = Math.max(maxRevisionOrIndex, number);
  }

  /**
   * Returns the highest revision or log index so far. Clients see log indexes as the positions of
   * watches.
   */
  long maxRevisionOrIndex() {
    return maxRevisionOrIndex;
  }

  /** Records a lease id, and returns whether the id is new. */
  boolean recordLeaseId(long id) {
    return leases.add(id);
  }

  /**
   * Returns a group's entries from the start of its log up to {@code end}, its position in a
   * backup's consistent cut (one log position per group).
   */
  List<CommittedEntry> upTo(CutGroup end) {
    List<CommittedEntry> log = logs.getOrDefault(end.getGroup(), List.of());
    int count = (int) end.getIndex();
    if (count > log.size() || log.get(count - 1).term() != end.getTerm()) {
      throw new Violation("a cut has only committed entries", Protobufs.oneLine(end));
    }
    return log.subList(0, count);
  }
}
