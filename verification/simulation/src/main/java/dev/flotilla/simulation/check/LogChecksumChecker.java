package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.simulation.world.Violation;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that the logs of all replicas have the same chained checksum ("chain"), which covers an
 * entry and all its predecessors, at the same position. Each log is checked at its last entry and
 * at its base (compaction point).
 */
final class LogChecksumChecker {
  private record Position(int group, long index, long term) {}

  private final Map<Position, Integer> checksums = new HashMap<>();

  void check(int node, int group, CoreStatus status) {
    check(node, new Position(group, status.lastIndex(), status.lastTerm()), status.lastChain());
    check(
        node,
        new Position(group, status.base().index(), status.base().term()),
        status.base().logChecksum());
  }

  private void check(int node, Position position, int checksum) {
    // A checksum of 0 is unknown.
    Integer known = checksum == 0 ? null : checksums.putIfAbsent(position, checksum);
    if (known != null && known != checksum) {
      throw new Violation(
          "equal logs have equal checksums",
          "n%d of g%d has %x at %d of term %d, another replica had %x"
              .formatted(
                  node, position.group(), checksum, position.index(), position.term(), known));
    }
  }
}
