package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Checks the placement of replicas and leaders, based on the leaders' own membership. Every group
 * must have three live voters, and no single replica relocation or leadership transfer may improve
 * the spread over zones or the balance between nodes.
 */
public final class BalanceChecker {
  private static final int VOTERS = 3;

  private final World world;
  private final List<Integer> nodes;
  private final SortedMap<Integer, Set<Integer>> voters = new TreeMap<>();
  private final SortedMap<Integer, Integer> leaders = new TreeMap<>();

  /**
   * Captures the current placement.
   *
   * @param nodes the running nodes that belong to the cluster
   */
  public BalanceChecker(World world, List<Integer> nodes) {
    this.world = world;
    this.nodes = nodes;
    for (int group : world.groups()) {
      CoreStatus leader = world.leaderStatus(group);
      if (leader != null) {
        voters.put(group, leader.membership().voters());
        leaders.put(group, leader.leader());
      }
    }
  }

  /** Describes the possible improvements, or returns an empty list if there are none. */
  public List<String> findProblems() {
    List<String> problems = new ArrayList<>();
    voters.forEach((group, currentVoters) -> {
      if (currentVoters.size() != VOTERS || !nodes.containsAll(currentVoters)) {
        problems.add(
            "g%d has the voters %s among the live nodes %s".formatted(group, currentVoters, nodes));
        return;
      }
      for (int to : nodes) {
        if (!currentVoters.contains(to)) {
          currentVoters.stream()
              .filter(from -> moveImproves(currentVoters, from, to))
              .forEach(from ->
                  problems.add("g%d could move from n%d to n%d".formatted(group, from, to)));
        } else if (leaderCount(Objects.requireNonNull(leaders.get(group))) - leaderCount(to) >= 2) {
          problems.add("n%d could lead g%d".formatted(to, group));
        }
      }
    });
    return problems;
  }

  private boolean moveImproves(Set<Integer> currentVoters, int from, int to) {
    long zones = zoneCount(currentVoters.stream());
    long after = zoneCount(currentVoters.stream().map(node -> node == from ? to : node));
    return after > zones || (after == zones && replicaCount(from) - replicaCount(to) >= 2);
  }

  private long zoneCount(Stream<Integer> members) {
    return members.map(world.topology()::zone).distinct().count();
  }

  private long replicaCount(int node) {
    return voters.values().stream().filter(group -> group.contains(node)).count();
  }

  private long leaderCount(int node) {
    return leaders.values().stream().filter(leader -> leader == node).count();
  }

  /**
   * Returns whether the nodes' replica counts differ by at most one, and their leader counts too.
   */
  public boolean isBalancedWithinOne() {
    return Stream.<ToLongFunction<Integer>>of(this::replicaCount, this::leaderCount)
        .map(count -> nodes.stream().mapToLong(count).summaryStatistics())
        .allMatch(counts -> counts.getMax() - counts.getMin() <= 1);
  }
}
