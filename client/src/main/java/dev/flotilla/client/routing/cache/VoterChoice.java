package dev.flotilla.client.routing.cache;

import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import dev.flotilla.proto.link.RoundTrip;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Chooses the voters that roll calls ask: the nearest, and of those that are about as near, the one
 * that has not been slow for longest. All groups choose alike, so that they share messages.
 */
final class VoterChoice {
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final NodeConnections nodes;

  /** For each node that has been slow, how many such events there had been by then. */
  private final Map<Integer, Long> slowness = new HashMap<>();

  /** Those that have not answered since, with the time at which they get another chance. */
  private final Map<Integer, Long> silent = new HashMap<>();

  private long slowEvents;

  VoterChoice(NodeConnections nodes) {
    this.nodes = nodes;
  }

  long distanceNanos(int node) {
    return RoundTrip.distance(nodes.to(node).roundTripNanos());
  }

  /** The best of those that the round has not asked; 0 if none is left. */
  int next(List<Voter> voters, Round round) {
    int best = 0;
    for (Voter voter : voters) {
      int node = voter.getNode();
      if (!round.hasAsked(node) && (best == 0 || isBetter(node, best))) {
        best = node;
      }
    }
    return best;
  }

  private boolean isBetter(int node, int other) {
    long nearerBy = distanceNanos(other) - distanceNanos(node);
    if (Math.abs(nearerBy) < RoundTrip.NEARER_NANOS) {
      return slowness.getOrDefault(node, 0L) < slowness.getOrDefault(other, 0L);
    }
    boolean isSilent = silent.containsKey(node);
    return isSilent == silent.containsKey(other) ? nearerBy > 0 : !isSilent;
  }

  void noteSlow(int node, long nowNanos) {
    slowness.put(node, ++slowEvents);
    silent.put(node, nowNanos + RETRY_NANOS);
  }

  void noteAnswer(int node, Reply reply, long nowNanos) {
    if (reply.getOutcome() != Outcome.OUTCOME_APPLIED) {
      noteSlow(node, nowNanos);
    } else if (!silent.isEmpty()) {
      silent.remove(node);
    }
  }

  /** Whether to ask a silent node now, though no round relies on it, to see if it is back. */
  boolean triesAgain(int node, long nowNanos) {
    Long dueNanos = silent.get(node);
    if (dueNanos == null || nowNanos - dueNanos < 0) {
      return false;
    }
    silent.put(node, nowNanos + RETRY_NANOS);
    return true;
  }
}
