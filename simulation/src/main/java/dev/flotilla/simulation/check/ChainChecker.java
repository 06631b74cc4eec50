package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.simulation.world.Violation;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that the logs of all replicas have the same chained checksum, which covers an entry and
 * all its predecessors, at the same position.
 */
final class ChainChecker {
  private record At(int group, long index, long term) {}

  private final Map<At, Integer> chains = new HashMap<>();

  void check(int node, int group, CoreStatus status) {
    check(node, new At(group, status.lastIndex(), status.lastTerm()), status.lastChain());
    check(node, new At(group, status.base().index(), status.base().term()), status.base().chain());
  }

  private void check(int node, At at, int chain) {
    Integer known = chain == 0 ? null : chains.putIfAbsent(at, chain);
    if (known != null && known != chain) {
      throw new Violation(
          "equal logs have equal checksums",
          "n%d of g%d has %x at %d of term %d, another replica had %x"
              .formatted(node, at.group(), chain, at.index(), at.term(), known));
    }
  }
}
