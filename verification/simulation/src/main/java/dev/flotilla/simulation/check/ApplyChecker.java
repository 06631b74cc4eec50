package dev.flotilla.simulation.check;

import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Violation;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks the state machines of one group. Each entry must give the same results on every replica
 * and after every restart, and the {@link CommandChecker} must accept them.
 */
final class ApplyChecker {
  private record EntryDigest(long term, long resultsHash) {}

  private final int group;

  /** Records which situations the simulation run has reached. */
  private final CoverageMarks marks;

  private final CommandChecker commands;
  private final Map<Long, EntryDigest> digestsByIndex = new HashMap<>();
  private final Map<Long, Long> stateHashesByIndex = new HashMap<>();

  ApplyChecker(int group, CoverageMarks marks, CommandChecker commands) {
    this.group = group;
    this.marks = marks;
    this.commands = commands;
  }

  void onApplied(int node, CommittedEntry entry, List<byte[]> results) {
    long hash = 1;
    for (byte[] result : results) {
      hash = hash * 31 + Arrays.hashCode(result);
    }
    EntryDigest digest = new EntryDigest(entry.term(), hash);
    EntryDigest known = digestsByIndex.putIfAbsent(entry.index(), digest);
    if (known != null && !known.equals(digest)) {
      throw new Violation(
          "equal results everywhere",
          "g%d n%d: entry %d gave %s, elsewhere %s"
              .formatted(group, node, entry.index(), digest, known));
    }
    if (known == null) {
      marks.hitIf(entry.commands().size() > 1, CoverageMark.ENTRY_WITH_SEVERAL_COMMANDS);
      commands.onApplied(entry, results);
    }
  }

  void onQueried(int node, long index, byte[] query, byte[] result) {
    commands.onQueried(node, index, query, result);
  }

  /** Checks the state that a replica has reached, by applying entries or by a snapshot. */
  void checkState(int node, AppliedPosition position, long stateHash) {
    Long known = stateHashesByIndex.putIfAbsent(position.index(), stateHash);
    if (known != null && known != stateHash) {
      throw new Violation(
          "equal states at equal positions",
          "g%d n%d: another state at %d".formatted(group, node, position.index()));
    }
  }
}
