package dev.flotilla.client.routing.cache;

import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.common.link.RoundTrip;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Chooses the voters for a roll call. It prefers the nearest voter, and among equally near ones the
 * least recently slow. All groups use the same ranking of the nodes, so that their queries go to
 * the same nodes and can share messages.
 */
final class VoterSelector {
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final NodeConnections nodes;

  /** The value of {@link #slowEvents} when each node was last slow. */
  private final Map<Integer, Long> lastSlowEvent = new HashMap<>();

  /** The nodes that have not responded since they were slow, with the time of their next probe. */
  private final Map<Integer, Long> unresponsive = new HashMap<>();

  private long slowEvents;

  VoterSelector(NodeConnections nodes) {
    this.nodes = nodes;
  }

  /** Returns the round-trip time to a node, or 0 within a data centre. */
  long wanRttNanos(int node) {
    return RoundTrip.wanRtt(nodes.to(node).roundTripNanos());
  }

  /** Returns the best voter that this round has not queried, or 0 if none is left. */
  int next(List<Voter> voters, RollCallRound round) {
    int best = 0;
    for (Voter voter : voters) {
      int node = voter.getNode();
      if (!round.hasQueried(node) && (best == 0 || isBetter(node, best))) {
        best = node;
      }
    }
    return best;
  }

  private boolean isBetter(int node, int other) {
    long nearerBy = wanRttNanos(other) - wanRttNanos(node);
    if (Math.abs(nearerBy) < RoundTrip.MIN_DIFFERENCE_NANOS) {
      return lastSlowEvent.getOrDefault(node, 0L) < lastSlowEvent.getOrDefault(other, 0L);
    }
    boolean isUnresponsive = unresponsive.containsKey(node);
    return isUnresponsive == unresponsive.containsKey(other) ? nearerBy > 0 : !isUnresponsive;
  }

  void recordSlow(int node, long nowNanos) {
    lastSlowEvent.put(node, ++slowEvents);
    unresponsive.put(node, nowNanos + RETRY_NANOS);
  }

  void recordReply(int node, Reply reply, long nowNanos) {
    if (reply.getOutcome() != Outcome.OUTCOME_APPLIED) {
      recordSlow(node, nowNanos);
    } else if (!unresponsive.isEmpty()) {
      unresponsive.remove(node);
    }
  }

  /** Returns whether to probe an unresponsive node now. If so, schedules the next probe. */
  boolean tryStartProbe(int node, long nowNanos) {
    Long dueNanos = unresponsive.get(node);
    if (dueNanos == null || nowNanos - dueNanos < 0) {
      return false;
    }
    unresponsive.put(node, nowNanos + RETRY_NANOS);
    return true;
  }
}
