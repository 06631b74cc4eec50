package dev.flotilla.simulation.check;

import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Marks;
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
  private record Applied(long term, long resultsHash) {}

  private final int group;
  private final Marks marks;
  private final CommandChecker commands;
  private final Map<Long, Applied> applied = new HashMap<>();
  private final Map<Long, Long> states = new HashMap<>();

  ApplyChecker(int group, Marks marks, CommandChecker commands) {
    this.group = group;
    this.marks = marks;
    this.commands = commands;
  }

  void applied(int node, CommittedEntry entry, List<byte[]> results) {
    long hash = 1;
    for (byte[] result : results) {
      hash = hash * 31 + Arrays.hashCode(result);
    }
    Applied here = new Applied(entry.term(), hash);
    Applied known = applied.putIfAbsent(entry.index(), here);
    if (known != null && !known.equals(here)) {
      throw new Violation(
          "equal results everywhere",
          "g%d n%d: entry %d gave %s, elsewhere %s"
              .formatted(group, node, entry.index(), here, known));
    }
    if (known == null) {
      marks.hitIf(entry.commands().size() > 1, Mark.ENTRY_WITH_SEVERAL_COMMANDS);
      commands.applied(entry, results);
    }
  }

  void queried(int node, long index, byte[] query, byte[] result) {
    commands.queried(node, index, query, result);
  }

  /** Checks the state that a replica has reached, by applying entries or by a snapshot. */
  void checkState(int node, AppliedPosition position, long stateHash) {
    Long known = states.putIfAbsent(position.index(), stateHash);
    if (known != null && known != stateHash) {
      throw new Violation(
          "equal states at equal positions",
          "g%d n%d: another state at %d".formatted(group, node, position.index()));
    }
  }
}
