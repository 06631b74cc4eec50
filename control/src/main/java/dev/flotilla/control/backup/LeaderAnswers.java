package dev.flotilla.control.backup;

import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.LogEnd;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Collects the replies to one round of hold requests. The round completes as soon as every group
 * has a leader, so an unreachable node that leads no group does not delay writes.
 */
final class LeaderAnswers {
  record Leader(int node, LogEnd end) {}

  /**
   * Completes with the leaders by group id. A group is missing if all nodes have replied or failed
   * and none reported leading it.
   */
  final CompletableFuture<SortedMap<Integer, Leader>> done = new CompletableFuture<>();

  private final Set<Integer> groups;

  // Guarded by this.
  private final SortedMap<Integer, Leader> leaders = new TreeMap<>();
  private int pendingReplies;

  LeaderAnswers(Set<Integer> groups, int nodes) {
    this.groups = groups;
    this.pendingReplies = nodes;
  }

  void add(int node, Optional<HoldReply> answer) {
    merge(node, answer.orElse(HoldReply.getDefaultInstance())).ifPresent(done::complete);
  }

  private synchronized Optional<SortedMap<Integer, Leader>> merge(int node, HoldReply reply) {
    for (LogEnd end : reply.getLeadsList()) {
      if (groups.contains(end.getGroup())) {
        leaders.merge(
            end.getGroup(),
            new Leader(node, end),
            (known, other) -> other.end().getTerm() > known.end().getTerm() ? other : known);
      }
    }
    pendingReplies--;
    return pendingReplies == 0 || leaders.size() == groups.size()
        ? Optional.of(new TreeMap<>(leaders))
        : Optional.empty();
  }
}
