package dev.flotilla.raft.replica;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.CoreStatus.PeerStatus;
import java.util.Comparator;
import java.util.List;

/** Keeps leadership away from a node that has just started, if an older one can take it at once. */
final class WarmSuccessor {
  /** Entries that a follower which keeps up may lack under load. */
  private static final long MAX_LAG = 64;

  private WarmSuccessor() {}

  /** The node to transfer leadership to; 0 leaves the choice to the core. */
  static int of(CoreStatus status, ReplicaContext context) {
    long recentNanos = 2 * context.options.raft().keepAliveNanos();
    List<Integer> byUptime =
        status.peers().stream()
            .filter(peer -> status.membership().voters().contains(peer.node()))
            .filter(peer -> peer.sinceContactNanos() < recentNanos)
            .filter(peer -> keepsUp(peer, status.lastIndex()))
            .map(PeerStatus::node)
            .filter(node -> !context.reportOf(node).diskLow())
            .sorted(Comparator.comparingInt(node -> context.reportOf(node).uptimeMillis()))
            .toList();
    if (byUptime.isEmpty()) {
      return 0;
    }
    int shortest = context.reportOf(byUptime.getFirst()).uptimeMillis();
    return context.reportOf(byUptime.getLast()).isWarmerThan(shortest) ? byUptime.getLast() : 0;
  }

  private static boolean keepsUp(PeerStatus peer, long lastIndex) {
    return peer.matchIndex() >= lastIndex - (peer.state().equals("replicate") ? MAX_LAG : 0);
  }
}
