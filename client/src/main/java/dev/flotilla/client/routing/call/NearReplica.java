package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.leader.GroupMembership;
import dev.flotilla.client.routing.leader.LeaderFinder;
import dev.flotilla.client.routing.leader.WanRtt;
import dev.flotilla.common.link.RoundTrip;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses a nearby voter to serve a group's stale reads when the leader is at another site. A voter
 * that has lost contact with the leader, or does not respond, is excluded for a while. Thread-safe.
 */
final class NearReplica {
  static final int NONE = 0;

  private static final long EXCLUSION_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final GroupMembership members;

  /** The round-trip time to the farthest member, or 0 if all are in this site. */
  private final WanRtt wanRtt;

  private final NodeConnections nodes;
  private final LeaderFinder finder;
  private final Map<Integer, Long> excludedUntilNanos = new ConcurrentHashMap<>();
  private volatile long nextSearchNanos;

  NearReplica(
      GroupMembership members,
      WanRtt wanRtt,
      NodeConnections nodes,
      LeaderFinder finder,
      long nowNanos) {
    this.members = members;
    this.wanRtt = wanRtt;
    this.nodes = nodes;
    this.finder = finder;
    this.nextSearchNanos = nowNanos;
  }

  /**
   * Returns the nearest voter if it is clearly nearer than the leader (or than the farthest member,
   * if the leader is unknown), and otherwise {@link #NONE}.
   */
  int choose(@Nullable Leader leader, long nowNanos) {
    long farthest = wanRtt.nanos(nowNanos);
    if (farthest == 0) {
      return NONE;
    }
    long baseline = leader == null ? farthest : nodes.to(leader.node()).roundTripNanos();
    long limit = baseline - RoundTrip.MIN_DIFFERENCE_NANOS;
    int nearest = NONE;
    for (GroupView.Member member : members.members()) {
      long nanos = nodes.to(member.node()).roundTripNanos();
      if (nanos == 0 && limit > 0) {
        measureAll(nowNanos);
      } else if (nanos <= limit && member.voter() && !isExcluded(member.node(), nowNanos)) {
        // Learners are skipped, because they may lag and do not detect a lost leader.
        nearest = member.node();
        limit = nanos - 1;
      }
    }
    return nearest;
  }

  /** Measures all round-trip times by starting a leader search, which contacts every member. */
  private void measureAll(long nowNanos) {
    if (nowNanos - nextSearchNanos >= 0) {
      nextSearchNanos = nowNanos + RoundTrip.PERIOD_NANOS;
      finder.find(() -> {});
    }
  }

  /** Returns whether the reply comes from the leader or from a replica in contact with a leader. */
  static boolean isInContactWithLeader(Reply reply) {
    return reply.getOutcome() == Outcome.OUTCOME_APPLIED && reply.hasLeader();
  }

  void exclude(int node, long nowNanos) {
    excludedUntilNanos.values().removeIf(until -> nowNanos - until >= 0);
    excludedUntilNanos.put(node, nowNanos + EXCLUSION_NANOS);
  }

  private boolean isExcluded(int node, long nowNanos) {
    Long until = excludedUntilNanos.get(node);
    return until != null && nowNanos - until < 0;
  }
}
