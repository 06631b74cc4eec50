package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.leader.Distance;
import dev.flotilla.client.routing.leader.GroupMembership;
import dev.flotilla.client.routing.leader.LeaderFinder;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.link.RoundTrip;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the voter that answers a group's stale reads in place of a distant leader. One that hears
 * no leader, or does not answer, is shunned for a while. Thread-safe.
 */
final class NearReplica {
  static final int NONE = 0;

  private static final long SHUNNED_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final GroupMembership members;
  private final Distance distance;
  private final NodeConnections nodes;
  private final LeaderFinder finder;
  private final Map<Integer, Long> shunnedUntilNanos = new ConcurrentHashMap<>();
  private volatile long nextSearchNanos;

  NearReplica(
      GroupMembership members,
      Distance distance,
      NodeConnections nodes,
      LeaderFinder finder,
      long nowNanos) {
    this.members = members;
    this.distance = distance;
    this.nodes = nodes;
    this.finder = finder;
    this.nextSearchNanos = nowNanos;
  }

  /** The nearest, if it is clearly nearer than the leader, or without one than some member. */
  int choose(@Nullable Leader leader, long nowNanos) {
    long farthest = distance.nanos(nowNanos);
    if (farthest == 0) {
      return NONE;
    }
    long usual = leader == null ? farthest : nodes.to(leader.node()).roundTripNanos();
    long limit = usual - RoundTrip.NEARER_NANOS;
    int nearest = NONE;
    for (GroupView.Member member : members.members()) {
      long nanos = nodes.to(member.node()).roundTripNanos();
      if (nanos == 0 && limit > 0) {
        measureAll(nowNanos);
      } else if (nanos <= limit && member.voter() && !isShunned(member.node(), nowNanos)) {
        nearest = member.node(); // not a learner, which may lag and never misses its leader
        limit = nanos - 1;
      }
    }
    return nearest;
  }

  /** A search for the leader reaches every member. */
  private void measureAll(long nowNanos) {
    if (nowNanos - nextSearchNanos >= 0) {
      nextSearchNanos = nowNanos + RoundTrip.PERIOD_NANOS;
      finder.find(() -> {});
    }
  }

  /** Whether the reply is that of a replica that leads, or hears a leader. */
  static boolean isCurrent(Reply reply) {
    return reply.getOutcome() == Outcome.OUTCOME_APPLIED && reply.hasLeader();
  }

  void shun(int node, long nowNanos) {
    shunnedUntilNanos.values().removeIf(until -> nowNanos - until >= 0);
    shunnedUntilNanos.put(node, nowNanos + SHUNNED_NANOS);
  }

  private boolean isShunned(int node, long nowNanos) {
    Long until = shunnedUntilNanos.get(node);
    return until != null && nowNanos - until < 0;
  }
}
