package dev.flotilla.simulation.world;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import java.util.Collections;
import java.util.List;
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
 * @param zones number of zones, to which the nodes belong in turn; 0 = they name none
 * @param firstNodes how many nodes the cluster file has. The others are off until they join
 * @param siteLinks one for each pair of zones if those are sites, and otherwise none
 */
public record Topology(
    int nodes,
    SortedMap<Integer, SortedSet<Integer>> groups,
    int balancers,
    int zones,
    int firstNodes,
    List<SiteLink> siteLinks) {
  /** The id of the group {@code meta}. A cluster that has it runs the control plane. */
  public static final int META = 99;

  /** The id of a group of the kind {@code mvcc} in a cluster with {@code meta}. */
  public static final int KEYSPACE = 98;

  /** Balancers and nodes are on the same network, so their ids must differ. */
  public static final int FIRST_BALANCER = 1_001;

  private static final Map<String, SlotTable> TABLES = new ConcurrentHashMap<>();

  public Topology {
    TreeMap<Integer, SortedSet<Integer>> copy = new TreeMap<>();
    groups.forEach((group, members) ->
        copy.put(group, Collections.unmodifiableSortedSet(new TreeSet<>(members))));
    groups = Collections.unmodifiableSortedMap(copy);
  }

  public Topology(int nodes, SortedMap<Integer, SortedSet<Integer>> groups, int balancers) {
    this(nodes, groups, balancers, 0, nodes);
  }

  public Topology(
      int nodes,
      SortedMap<Integer, SortedSet<Integer>> groups,
      int balancers,
      int zones,
      int firstNodes) {
    this(nodes, groups, balancers, zones, firstNodes, List.of());
  }

  public boolean hasSites() {
    return !siteLinks.isEmpty();
  }

  /**
   * The number of an endpoint's zone, from 1, which is also the order of preference among sites; 0
   * without zones. Balancers take the zones in turn too.
   */
  public int site(int endpoint) {
    return zones == 0 ? 0 : 1 + (endpoint - (isNode(endpoint) ? 1 : FIRST_BALANCER)) % zones;
  }

  /** Empty in a cluster without zones. */
  public String zone(int node) {
    return zones == 0 ? "" : "z" + site(node);
  }

  /** The node at an {@link #address}. */
  public static int nodeAt(String address) {
    return Integer.parseInt(address.substring("host".length(), address.indexOf(':')));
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

  public boolean hasMeta() {
    return groups.containsKey(META);
  }

  /** The first groups that have slots. */
  public List<RingGroup> ring() {
    return ring("g");
  }

  private List<RingGroup> ring(String prefix) {
    return groups.headMap(KEYSPACE).keySet().stream()
        .map(group -> new RingGroup(group, prefix + group, 1))
        .toList();
  }

  /** The layout of the cluster file. */
  public Layout layout() {
    return new Layout(World.CLUSTER, slots(), groups.keySet().stream().map(this::view).toList());
  }

  private GroupView view(int group) {
    return new GroupView(
        group,
        group == META ? GroupView.META : "g" + group,
        group < KEYSPACE ? GroupKind.KV : GroupKind.MVCC,
        members(group).stream().map(node -> new GroupView.Member(node, address(node))).toList());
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
    return TABLES.computeIfAbsent(prefix + groups.keySet(), _ -> Ring.table(ring(prefix), 1));
  }
}
