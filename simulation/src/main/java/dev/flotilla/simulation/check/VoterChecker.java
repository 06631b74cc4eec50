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
 * Follows the voters in the leaders' own logs, and checks that no change of members lowers the
 * number of live ones.
 */
public final class VoterChecker {
  /** The last settled members of a group, and when they were last seen. */
  private record Seen(Membership membership, long index, long atNanos) {}

  private final World world;
  private final NodeConditions conditions;
  private final Map<Integer, Seen> seen = new TreeMap<>();

  /** By group: its members were replaced for the last time after this instant. */
  private final Map<Integer, Long> replacedAfterNanos = new TreeMap<>();

  public VoterChecker(World world, NodeConditions conditions) {
    this.world = world;
    this.conditions = conditions;
  }

  /** Is called regularly. */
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

  /** A voter that has lost its disk is a learner for a while, and has not left. */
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

  /** Empty while the group has its first voters. */
  Optional<Long> replacedAfterNanos(int group) {
    return Optional.ofNullable(replacedAfterNanos.get(group));
  }
}
