package dev.flotilla.raft.replica;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.CoreStatus.PeerStatus;
import dev.flotilla.raft.core.RaftOptions;
import java.util.Comparator;
import java.util.List;

/** Keeps leadership away from a node that has just started, if an older one can take it at once. */
final class WarmSuccessor {
  /** Entries that a follower which keeps up may lack under load. */
  private static final long MAX_LAG = 16;

  private WarmSuccessor() {}

  /** The node to transfer leadership to; 0 leaves the choice to the core. */
  static int of(CoreStatus status, ReplicaContext context) {
    List<Integer> byUptime =
        status.peers().stream()
            .filter(peer -> status.membership().voters().contains(peer.node()))
            .filter(peer -> keepsUp(peer, status.lastIndex(), context.options.raft()))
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

  private static boolean keepsUp(PeerStatus peer, long lastIndex, RaftOptions options) {
    long lag = lastIndex - peer.matchIndex();
    return lag == 0
        ? peer.sinceContactNanos() < 2 * options.keepAliveNanos()
        : lag <= MAX_LAG
            && peer.state().equals("replicate")
            && peer.sinceContactNanos() < options.heartbeatNanos();
  }
}
