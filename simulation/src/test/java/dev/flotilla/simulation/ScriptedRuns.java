package dev.flotilla.simulation;

import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Short scenarios with hand-picked faults. Each one exercises some of the planner's safety limits,
 * or provokes a race in the backup service.
 */
public final class ScriptedRuns {
  /**
   * The time in milliseconds at which the first elections are over, but no node has been up long
   * enough for the planner to assign it anything.
   */
  private static final int START = 1_500;

  private ScriptedRuns() {}

  /**
   * Three new nodes join three others, which hold more replicas than one round of moves can
   * rebalance.
   */
  public static Scenario growth(long seed) {
    Fault join = fault(Kind.JOIN, 2_000, 0, 0, 0);
    return PlacementScenarios.of(
        seed,
        cluster(6, 3, 0, "123", "123", "123", "123", "123"),
        List.of(join, join, join),
        2_100);
  }

  /** The only free node has a full disk at first, and then a limit of one replica. */
  public static Scenario fullTarget(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(4, 4, 0, "123", "123", "123", "123"),
        List.of(
            fault(Kind.CROWDED_DISK, 0, 2_700, 4, 90),
            fault(Kind.REPLICA_LIMIT, START, 9_000, 0, 1)),
        4_800);
  }

  /** An operator keeps moving all leaders to one node, and then pauses placement. */
  public static Scenario leadersMovedBack(long seed) {
    List<Fault> faults = new ArrayList<>();
    for (int at = START; at < 3_500; at += 600) {
      for (int group : List.of(1, 2, Topology.METADATA_GROUP)) {
        faults.add(new Fault(Kind.TRANSFER, at, 500, 0, group, 1));
      }
    }
    faults.add(fault(Kind.PLACEMENT_PAUSED, 3_600, 9_000, 0, 0));
    return PlacementScenarios.of(seed, cluster(3, 3, 0, "123", "123", "123"), faults, 6_500);
  }

  /** One node restarts, another stays in maintenance for a long time, and a new node joins. */
  public static Scenario maintenance(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(6, 5, 0, "345", "124", "125"),
        List.of(
            fault(Kind.KILL, START, 1_500, 5, 0),
            fault(Kind.MAINTENANCE, 3_200, 9_000, 4, 1),
            fault(Kind.JOIN, 3_500, 0, 0, 0)),
        7_000);
  }

  /** A node's reports come too late, and then the driver stalls. */
  public static Scenario lateReports(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(5, 5, 0, "123", "145"),
        List.of(
            fault(Kind.LATE_REPORTS, START, 3_500, 5, 1_500),
            fault(Kind.STALLED_DRIVER, 5_200, 2_500, 0, 0)),
        8_200);
  }

  /** Half of the nodes are down, but every group has its majority. */
  public static Scenario manyDown(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(6, 6, 0, "123", "124", "235", "136"),
        IntStream.of(4, 5, 6).mapToObj(node -> fault(Kind.KILL, START, 9_000, node, 0)).toList(),
        5_000);
  }

  /** A drain is stuck on a dead target when another voter of its group is declared dead. */
  public static Scenario stuckMove(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(7, 7, 0, "123", "456"),
        List.of(
            fault(Kind.KILL, START, 9_000, 4, 0),
            fault(Kind.KILL, 3_800, 9_000, 7, 0),
            fault(Kind.DRAIN_NODE, 3_820, 0, 5, 0)),
        7_500);
  }

  /** All disks are slow. Afterwards, only two voters of one group are unhealthy. */
  public static Scenario sickness(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(5, 5, 0, "123", "145", "245"),
        List.of(
            fault(Kind.ALL_DISKS_SLOW, START, 4_500, 0, 130),
            fault(Kind.STUTTER, 6_000, 4_000, 4, 0),
            fault(Kind.STUTTER, 6_000, 4_000, 5, 0)),
        10_000);
  }

  /** The groups' bytes are uneven while a node is down. */
  public static Scenario unevenBytes(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(3, 3, 0, "123", "123", "123", "123"),
        List.of(
            fault(Kind.BALANCE_BYTES, START, 9_000, 0, 0), fault(Kind.KILL, 2_000, 5_500, 3, 0)),
        8_300);
  }

  /** Takes consistent cuts. The only fault is that one group briefly loses its majority. */
  public static Scenario cuts(long seed) {
    return BackupScenarios.of(
        seed,
        withKeyspace(cluster(5, 5, 0, "123", "234", "345"), "145"),
        List.of(fault(Kind.MAJORITY_LOST, START, 50, 0, 0)),
        6_000);
  }

  /** The first backup is intact, and the later ones are damaged. */
  public static Scenario damagedBackups(long seed) {
    return backedUp(seed, fault(Kind.BACKUPS_DAMAGED, 2_000, 7_000, 0, 0));
  }

  /** The clock of either the metadata group or the backup agent jumps a month ahead. */
  public static Scenario wrongClocks(long seed) {
    return backedUp(
        seed,
        seed % 2 == 0
            ? new Fault(Kind.CLOCKS_AHEAD, 5_700, 0, 0, Topology.METADATA_GROUP, 30 * 24)
            : fault(Kind.AGENT_CLOCK_WRONG, 4_000, 4_000, 0, 30));
  }

  /**
   * Returns a backup scenario in which the metadata group's node hosts no other group, so that its
   * clock cannot expire a client's session.
   */
  private static Scenario backedUp(long seed, Fault fault) {
    return BackupScenarios.of(
        seed, withKeyspace(cluster(2, 2, 0, "1", "2"), "2"), List.of(fault), 9_000);
  }

  /**
   * Leaders that are disconnected from their followers still respond to the metadata group's
   * leader.
   */
  public static Scenario desertedLeaders(long seed) {
    return BackupScenarios.of(
        seed,
        withKeyspace(cluster(6, 6, 0, "123", "456"), "123"),
        IntStream.of(START, 2_700, 3_900)
            .mapToObj(at -> new Fault(Kind.LEADER_DESERTED, at, 900, 0, 1, 0))
            .toList(),
        5_000);
  }

  public static Fault fault(Kind kind, int atMillis, int forMillis, int node, int amount) {
    return new Fault(kind, atMillis, forMillis, node, 1, amount);
  }

  /**
   * @param voters one digit per node: those of {@code meta}, then those of g1, g2 and so on
   */
  public static Topology cluster(int nodes, int firstNodes, int zones, String... voters) {
    SortedMap<Integer, SortedSet<Integer>> groups = new TreeMap<>();
    for (int i = 0; i < voters.length; i++) {
      groups.put(i == 0 ? Topology.METADATA_GROUP : i, nodes(voters[i]));
    }
    return new Topology(nodes, groups, 1, zones, firstNodes);
  }

  public static Topology withKeyspace(Topology cluster, String voters) {
    SortedMap<Integer, SortedSet<Integer>> groups = new TreeMap<>(cluster.groups());
    groups.put(Topology.KEYSPACE, nodes(voters));
    return new Topology(cluster.nodes(), groups, cluster.balancers());
  }

  private static SortedSet<Integer> nodes(String digits) {
    return new TreeSet<>(digits.chars().mapToObj(digit -> digit - '0').toList());
  }
}
