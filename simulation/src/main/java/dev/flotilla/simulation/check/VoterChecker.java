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
   * A group's last committed membership, with the commit index and time at which it was last
   * observed.
   */
  private record Seen(Membership membership, long index, long atNanos) {}

  private final World world;
  private final NodeConditions conditions;
  private final Map<Integer, Seen> seen = new TreeMap<>();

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
      Seen before = seen.get(group);
      if (leader == null
          || !leader.membershipSettled()
          || (before != null && leader.commitIndex() < before.index)) {
        continue;
      }
      Membership now = leader.membership();
      seen.put(group, new Seen(now, leader.commitIndex(), world.timeline().nowNanos()));
      if (before != null && !before.membership.voters().equals(now.voters())) {
        checkChange(group, before, now);
      }
      for (int node : List.copyOf(world.hostsOf(group))) {
        if (world.host(node).isGone() && !now.contains(node)) {
          world.dismiss(node, group);
        }
      }
    }
  }

  /**
   * Checks one membership change. A voter that is temporarily a learner after losing its disk does
   * not count as removed.
   */
  private void checkChange(int group, Seen before, Membership now) {
    List<Integer> left =
        before.membership.voters().stream().filter(node -> !now.contains(node)).toList();
    List<Integer> came =
        now.voters().stream().filter(node -> !before.membership.isVoter(node)).toList();
    if (!left.isEmpty()) {
      replacedAfterNanos.put(group, before.atNanos);
    }
    long liveLeft = left.stream().filter(node -> world.host(node).isUp()).count();
    long liveCame = came.stream().filter(node -> !wasDownSince(node, before.atNanos)).count();
    if (came.size() < left.size() || liveCame < liveLeft) {
      throw new Violation(
          "no step lowers the number of live voters",
          "g%d went from %s to %s".formatted(group, before.membership, now));
    }
  }

  private boolean wasDownSince(int node, long sinceNanos) {
    return conditions.isKnown(node, NodeCondition.DOWN, sinceNanos)
        && conditions.isKnown(node, NodeCondition.DOWN, world.timeline().nowNanos());
  }

  /**
   * Returns a lower bound on the time of the group's most recent voter replacement, or empty if the
   * group still has its initial voters.
   */
  Optional<Long> replacedAfterNanos(int group) {
    return Optional.ofNullable(replacedAfterNanos.get(group));
  }
}
