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
 * The nodes and balancers of a simulated cluster, and the groups that the nodes host.
 *
 * @param nodes the number of nodes, whose ids start at 1
 * @param groups the initial members of each group, by group id
 * @param balancers the number of balancers, whose ids start at {@link #FIRST_BALANCER}
 * @param zones the number of zones, to which nodes are assigned round-robin, or 0 if there are none
 * @param initialNodes the number of nodes in the initial configuration; the others are spares that
 *     are off until they join
 * @param siteLinks one link per pair of zones if the zones are sites (distant data centers), and
 *     otherwise empty
 */
public record Topology(
    int nodes,
    SortedMap<Integer, SortedSet<Integer>> groups,
    int balancers,
    int zones,
    int initialNodes,
    List<SiteLink> siteLinks) {
  /** The id of the metadata group. A cluster that has this group runs the control plane. */
  public static final int METADATA_GROUP = 99;

  /** The id of the etcd-compatible MVCC group in a cluster that has a metadata group. */
  public static final int KEYSPACE = 98;

  /**
   * The id of the first balancer. Balancers and nodes are endpoints of the same network, so their
   * ids must differ.
   */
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
      int initialNodes) {
    this(nodes, groups, balancers, zones, initialNodes, List.of());
  }

  public boolean hasSites() {
    return !siteLinks.isEmpty();
  }

  /**
   * Returns an endpoint's zone number, starting at 1, or 0 if there are no zones. Sites with lower
   * numbers are preferred for leaders. Balancers are also assigned round-robin.
   */
  public int site(int endpoint) {
    return zones == 0 ? 0 : 1 + (endpoint - (isNode(endpoint) ? 1 : FIRST_BALANCER)) % zones;
  }

  /** Returns the name of the node's zone, or an empty string if there are no zones. */
  public String zone(int node) {
    return zones == 0 ? "" : "z" + site(node);
  }

  /** Returns the id of the node with the given {@link #address}. */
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

  public boolean hasMetadataGroup() {
    return groups.containsKey(METADATA_GROUP);
  }

  /** Returns the initial groups of the consistent-hash ring, which own the slots. */
  public List<RingGroup> ringGroups() {
    return ringGroups("g");
  }

  private List<RingGroup> ringGroups(String prefix) {
    return groups.headMap(KEYSPACE).keySet().stream()
        .map(group -> new RingGroup(group, prefix + group, 1))
        .toList();
  }

  /** Returns the initial layout: the slot table and the members of each group. */
  public Layout layout() {
    return new Layout(World.CLUSTER, slots(), groups.keySet().stream().map(this::view).toList());
  }

  private GroupView view(int group) {
    return new GroupView(
        group,
        group == METADATA_GROUP ? GroupView.META : "g" + group,
        group < KEYSPACE ? GroupKind.KV : GroupKind.MVCC,
        members(group).stream().map(node -> new GroupView.Member(node, address(node))).toList());
  }

  /** Returns the initial slot table, as computed from the hash ring. */
  public SlotTable slots() {
    return slots("g");
  }

  /**
   * Returns a deliberately wrong slot table, computed from a hash ring with different group names.
   */
  public SlotTable wrongSlots() {
    return slots("wrong");
  }

  private SlotTable slots(String prefix) {
    // Tables are cached, because assigning 16,384 slots often takes longer than a whole run.
    return TABLES.computeIfAbsent(prefix + groups.keySet(), _ -> Ring.table(ringGroups(prefix), 1));
  }
}
