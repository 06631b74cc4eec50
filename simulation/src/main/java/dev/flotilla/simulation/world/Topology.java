package dev.flotilla.simulation.world;

import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.client.ring.SlotTable;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The nodes of a cluster, and the groups that they host.
 *
 * @param nodes number of nodes; their ids start at 1
 * @param groups the initial members of each group, by its id
 * @param balancers number of balancers; their ids start at {@link #FIRST_BALANCER}
 */
public record Topology(int nodes, SortedMap<Integer, SortedSet<Integer>> groups, int balancers) {
  /** Balancers and nodes are on the same network, so their ids must differ. */
  public static final int FIRST_BALANCER = 1_001;

  private static final Map<String, SlotTable> TABLES = new ConcurrentHashMap<>();

  public Topology {
    TreeMap<Integer, SortedSet<Integer>> copy = new TreeMap<>();
    groups.forEach((group, members) ->
        copy.put(group, Collections.unmodifiableSortedSet(new TreeSet<>(members))));
    groups = Collections.unmodifiableSortedMap(copy);
  }

  public static boolean isNode(int endpoint) {
    return endpoint < FIRST_BALANCER;
  }

  public static String address(int node) {
    return "host" + node + ":7000";
  }

  public SortedSet<Integer> members(int group) {
    return Objects.requireNonNull(groups.get(group), "no such group");
  }

  /** The slot table of the first epoch, according to the hash ring. */
  public SlotTable slots() {
    return slots("g");
  }

  /** A wrong slot table: the hash ring with other group names. */
  public SlotTable wrongSlots() {
    return slots("wrong");
  }

  private SlotTable slots(String prefix) {
    // Cached, because placing 16,384 slots takes longer than many runs.
    return TABLES.computeIfAbsent(
        prefix + groups.keySet(),
        ids ->
            Ring.table(
                groups.keySet().stream()
                    .map(group -> new RingGroup(group, prefix + group, 1))
                    .toList(),
                1));
  }
}
