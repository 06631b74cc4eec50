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
 * Tracks the leadership transfers ("leader moves") that are recorded in the metadata group, and
 * clears each when it completes or times out. Every node watches those records with its {@link
 * NodeAgent}, and transfers its own leaderships, so the metadata group's leader needs no permission
 * to send such commands to other nodes.
 */
final class LeaderMoves {
  /** The time after which an unfinished transfer is abandoned, so that it can be planned again. */
  static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private record PendingTransfer(LeaderMove move, long sinceNanos) {}

  /** The transfers in progress, by group id. */
  private final SortedMap<Integer, PendingTransfer> pending = new TreeMap<>();

  /** Ends each transfer that has completed or timed out, noting whether it succeeded. */
  void advance(ClusterState state, NodeReports reports, long nowNanos, PlacementRound round) {
    for (GroupSpec spec : state.groupSpecs().values()) {
      if (!spec.hasLeaderMove()) {
        pending.remove(spec.getId());
        continue;
      }
      LeaderMove move = spec.getLeaderMove();
      PendingTransfer transfer =
          pending.merge(
              spec.getId(),
              new PendingTransfer(move, nowNanos),
              (old, now) -> old.move.equals(move) ? old : now);
      ReplicaStatus leader = reports.leaderOf(spec.getId()).orElse(null);
      if (leader != null && leader.getTerm() > move.getTerm()) {
        round.endStep(PlanStep.ofLeaderMove(spec), leader.getLeader() == move.getTo());
      } else if (nowNanos - transfer.sinceNanos >= TIMEOUT_NANOS) {
        round.endStep(PlanStep.ofLeaderMove(spec), /* done= */ false);
      }
    }
  }
}
