package dev.flotilla.control.driver;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.planner.PlanStep;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.LeaderMove;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Ends the moves of leaderships that {@code meta} records. The leader's own {@link NodeAgent}
 * carries them out, so the driver needs no right to give orders to other nodes.
 */
final class LeaderMoves {
  /** A transfer that has failed is given up after this time, and planned again. */
  static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private record Seen(LeaderMove move, long sinceNanos) {}

  /** By group. */
  private final SortedMap<Integer, Seen> seen = new TreeMap<>();

  void advance(ClusterState state, NodeReports reports, long nowNanos, PlacementRound round) {
    for (GroupSpec spec : state.specs().values()) {
      if (!spec.hasLeaderMove()) {
        seen.remove(spec.getId());
        continue;
      }
      LeaderMove move = spec.getLeaderMove();
      Seen first =
          seen.merge(
              spec.getId(),
              new Seen(move, nowNanos),
              (old, now) -> old.move.equals(move) ? old : now);
      ReplicaStatus leader = reports.leaderOf(spec.getId()).orElse(null);
      if (leader != null && leader.getTerm() > move.getTerm()) {
        round.end(PlanStep.ofLeaderMove(spec), leader.getLeader() == move.getTo());
      } else if (nowNanos - first.sinceNanos >= TIMEOUT_NANOS) {
        round.end(PlanStep.ofLeaderMove(spec), false);
      }
    }
  }
}
