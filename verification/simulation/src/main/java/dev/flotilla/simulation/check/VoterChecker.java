package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.simulation.check.NodeConditions.NodeCondition;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Tracks each simulated group's voters as its leader knows them, and checks that no membership
 * change reduces the number of live voters.
 */
public final class VoterChecker {
  /**
   * A group's last settled (committed and not joint) membership, with the commit index and time at
   * which it was last observed.
   */
  private record Observation(Membership membership, long index, long atNanos) {}

  private final World world;
  private final NodeConditions conditions;
  private final Map<Integer, Observation> observations = new TreeMap<>();

  /** A lower bound on the time of each group's most recent voter replacement. */
  private final Map<Integer, Long> replacedAfterNanos = new TreeMap<>();

  public VoterChecker(World world, NodeConditions conditions) {
    this.world = world;
    this.conditions = conditions;
  }

  /** Checks the membership changes since the previous call. Must be called periodically. */
  public void check() {
    for (int group : List.copyOf(world.groups())) {
      CoreStatus leader = world.leaderStatus(group);
      Observation before = observations.get(group);
      if (leader == null
          || !leader.membershipSettled()
          || (before != null && leader.commitIndex() < before.index)) {
        continue;
      }
      Membership current = leader.membership();
      observations.put(
          group, new Observation(current, leader.commitIndex(), world.timeline().nowNanos()));
      if (before != null && !before.membership.voters().equals(current.voters())) {
        checkChange(group, before, current);
      }
      for (int node : List.copyOf(world.hostsOf(group))) {
        // A permanently failed machine cannot delete its replica, so the simulator forgets the
        // replica once the group has removed it.
        if (world.host(node).isDestroyed() && !current.contains(node)) {
          world.removeReplica(node, group);
        }
      }
    }
  }

  /**
   * Checks one membership change. A voter that loses its disk becomes a learner until it has caught
   * up again, and does not count as removed.
   */
  private void checkChange(int group, Observation before, Membership current) {
    List<Integer> removed =
        before.membership.voters().stream().filter(node -> !current.contains(node)).toList();
    List<Integer> added =
        current.voters().stream().filter(node -> !before.membership.isVoter(node)).toList();
    if (!removed.isEmpty()) {
      replacedAfterNanos.put(group, before.atNanos);
    }
    long liveRemoved = removed.stream().filter(node -> world.host(node).isUp()).count();
    long liveAdded = added.stream().filter(node -> !wasDownSince(node, before.atNanos)).count();
    if (added.size() < removed.size() || liveAdded < liveRemoved) {
      throw new Violation(
          "no step lowers the number of live voters",
          "g%d went from %s to %s".formatted(group, before.membership, current));
    }
  }

  /**
   * Returns whether, both at the given time and now, the node had been down for so long that the
   * cluster's failure detection must have noticed.
   */
  private boolean wasDownSince(int node, long sinceNanos) {
    return conditions.mustBeDetected(node, NodeCondition.DOWN, sinceNanos)
        && conditions.mustBeDetected(node, NodeCondition.DOWN, world.timeline().nowNanos());
  }

  /**
   * Returns a lower bound on the time of the group's most recent voter replacement, or empty if the
   * group still has its initial voters.
   */
  Optional<Long> replacedAfterNanos(int group) {
    return Optional.ofNullable(replacedAfterNanos.get(group));
  }
}
