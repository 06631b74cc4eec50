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
public final class Evenness {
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
  public Evenness(World world, List<Integer> nodes) {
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
  public List<String> flaws() {
    List<String> flaws = new ArrayList<>();
    voters.forEach((group, now) -> {
      if (now.size() != VOTERS || !nodes.containsAll(now)) {
        flaws.add("g%d has the voters %s among the live nodes %s".formatted(group, now, nodes));
        return;
      }
      for (int to : nodes) {
        if (!now.contains(to)) {
          now.stream()
              .filter(from -> isBetter(now, from, to))
              .forEach(
                  from -> flaws.add("g%d could move from n%d to n%d".formatted(group, from, to)));
        } else if (leaderships(Objects.requireNonNull(leaders.get(group))) - leaderships(to) >= 2) {
          flaws.add("n%d could lead g%d".formatted(to, group));
        }
      }
    });
    return flaws;
  }

  private boolean isBetter(Set<Integer> now, int from, int to) {
    long zones = zones(now.stream());
    long after = zones(now.stream().map(node -> node == from ? to : node));
    return after > zones || (after == zones && replicas(from) - replicas(to) >= 2);
  }

  private long zones(Stream<Integer> members) {
    return members.map(world.topology()::zone).distinct().count();
  }

  private long replicas(int node) {
    return voters.values().stream().filter(group -> group.contains(node)).count();
  }

  private long leaderships(int node) {
    return leaders.values().stream().filter(leader -> leader == node).count();
  }

  /**
   * Returns whether the nodes' replica counts differ by at most one, and their leader counts too.
   */
  public boolean isWithinOne() {
    return Stream.<ToLongFunction<Integer>>of(this::replicas, this::leaderships)
        .map(count -> nodes.stream().mapToLong(count).summaryStatistics())
        .allMatch(counts -> counts.getMax() - counts.getMin() <= 1);
  }
}
