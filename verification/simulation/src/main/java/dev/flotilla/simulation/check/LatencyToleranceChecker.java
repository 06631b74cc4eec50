package dev.flotilla.simulation.check;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks, in a simulation of several data centers without faults, that network latency alone causes
 * no election, no health mark (a record that a node is suspected to be down, dead or degraded), and
 * no aborted move (slot migration). A group is exempt shortly after a planned change: a leadership
 * transfer, a replica relocation or the group's removal.
 */
public final class LatencyToleranceChecker {
  /**
   * The time after which a planned change, such as a leadership transfer, has had all its effects.
   */
  private static final long SETTLE_NANOS = 2_000_000_000L;

  private final World world;

  // Both maps are keyed by group.
  private final Map<Integer, Long> leaderTerms = new TreeMap<>();
  private final Map<Integer, Long> lastChangeNanos = new TreeMap<>();

  private @Nullable ClusterState state;

  public LatencyToleranceChecker(World world) {
    this.world = world;
  }

  /** Checks for unexpected elections. Must be called periodically. */
  public void sample() {
    if (state == null) {
      return;
    }
    for (GroupSpec spec : state.groupSpecs().values()) {
      int group = spec.getId();
      if (spec.hasLeaderMove()
          || spec.hasReplicaMove()
          || spec.getState() == GroupState.GROUP_STATE_REMOVED) {
        lastChangeNanos.put(group, world.timeline().nowNanos());
      }
      CoreStatus leader = world.leaderStatus(group);
      // Ignore a leader until its membership is settled (committed and not joint). A new group's
      // first leader may be deposed by a competing candidate before it commits anything, and that
      // election is not a violation.
      Long before =
          leader == null || !leader.membershipSettled()
              ? null
              : leaderTerms.put(group, leader.term());
      if (leader != null && before != null && leader.term() > before && !hadRecentChange(group)) {
        throw new Violation("distance alone causes no election", "g" + group + ": " + leader);
      }
    }
  }

  public void onStateChange(ClusterState before, ClusterState after) {
    state = after;
    after
        .healthMarks()
        .forEach((node, health) -> {
          throw new Violation(
              "distance alone makes no node suspect or degraded",
              "n" + node + ": " + Protobufs.oneLine(health));
        });
    for (Move move : after.slotMoves().values()) {
      Move previous = before.slotMoves().getOrDefault(move.getSource(), Move.getDefaultInstance());
      if (move.getPhase() == MovePhase.MOVE_PHASE_ABORTED
          && previous.getPhase() != MovePhase.MOVE_PHASE_ABORTED
          && IntStream.of(Topology.METADATA_GROUP, move.getSource(), move.getTarget())
              .noneMatch(this::hadRecentChange)) {
        throw new Violation("distance alone aborts no move", move.getProblem());
      }
    }
  }

  private boolean hadRecentChange(int group) {
    Long lastNanos = lastChangeNanos.get(group);
    return lastNanos != null && world.timeline().nowNanos() - lastNanos < SETTLE_NANOS;
  }
}
