package dev.flotilla.simulation;

import static dev.flotilla.simulation.FaultBuilder.fault;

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
    Fault join = fault(Kind.JOIN).at(2_000);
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
            fault(Kind.CROWDED_DISK).node(4).amount(90).lasting(2_700).at(0),
            fault(Kind.REPLICA_LIMIT).amount(1).lasting(9_000).at(START)),
        4_800);
  }

  /** An operator keeps moving all leaders to one node, and then pauses placement. */
  public static Scenario leadersMovedBack(long seed) {
    List<Fault> faults = new ArrayList<>();
    for (int at = START; at < 3_500; at += 600) {
      for (int group : List.of(1, 2, Topology.METADATA_GROUP)) {
        faults.add(fault(Kind.TRANSFER).group(group).amount(1).lasting(500).at(at));
      }
    }
    faults.add(fault(Kind.PLACEMENT_PAUSED).lasting(9_000).at(3_600));
    return PlacementScenarios.of(seed, cluster(3, 3, 0, "123", "123", "123"), faults, 6_500);
  }

  /** One node restarts, another stays in maintenance for a long time, and a new node joins. */
  public static Scenario maintenance(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(6, 5, 0, "345", "124", "125"),
        List.of(
            fault(Kind.KILL).node(5).lasting(1_500).at(START),
            fault(Kind.MAINTENANCE).node(4).amount(1).lasting(9_000).at(3_200),
            fault(Kind.JOIN).at(3_500)),
        7_000);
  }

  /** A node's reports come too late, and then the driver stalls. */
  public static Scenario lateReports(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(5, 5, 0, "123", "145"),
        List.of(
            fault(Kind.LATE_REPORTS).node(5).amount(1_500).lasting(3_500).at(START),
            fault(Kind.STALLED_DRIVER).lasting(2_500).at(5_200)),
        8_200);
  }

  /** Half of the nodes are down, but every group has its majority. */
  public static Scenario manyDown(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(6, 6, 0, "123", "124", "235", "136"),
        IntStream.of(4, 5, 6)
            .mapToObj(node -> fault(Kind.KILL).node(node).lasting(9_000).at(START))
            .toList(),
        5_000);
  }

  /** A drain is stuck on a dead target when another voter of its group is declared dead. */
  public static Scenario stuckMove(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(7, 7, 0, "123", "456"),
        List.of(
            fault(Kind.KILL).node(4).lasting(9_000).at(START),
            fault(Kind.KILL).node(7).lasting(9_000).at(3_800),
            fault(Kind.DRAIN_NODE).node(5).at(3_820)),
        7_500);
  }

  /** All disks are slow. Afterwards, only two voters of one group are unhealthy. */
  public static Scenario sickness(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(5, 5, 0, "123", "145", "245"),
        List.of(
            fault(Kind.ALL_DISKS_SLOW).amount(130).lasting(4_500).at(START),
            fault(Kind.STUTTER).node(4).lasting(4_000).at(6_000),
            fault(Kind.STUTTER).node(5).lasting(4_000).at(6_000)),
        10_000);
  }

  /** The groups' bytes are uneven while a node is down. */
  public static Scenario unevenBytes(long seed) {
    return PlacementScenarios.of(
        seed,
        cluster(3, 3, 0, "123", "123", "123", "123"),
        List.of(
            fault(Kind.BALANCE_BYTES).lasting(9_000).at(START),
            fault(Kind.KILL).node(3).lasting(5_500).at(2_000)),
        8_300);
  }

  /** Takes consistent cuts. The only fault is that one group briefly loses its majority. */
  public static Scenario cuts(long seed) {
    return BackupScenarios.of(
        seed,
        withKeyspace(cluster(5, 5, 0, "123", "234", "345"), "145"),
        List.of(fault(Kind.MAJORITY_LOST).lasting(50).at(START)),
        6_000);
  }

  /** The first backup is intact, and the later ones are damaged. */
  public static Scenario damagedBackups(long seed) {
    return backedUp(seed, fault(Kind.BACKUPS_DAMAGED).lasting(7_000).at(2_000));
  }

  /** The clock of either the metadata group or the backup agent jumps a month ahead. */
  public static Scenario wrongClocks(long seed) {
    return backedUp(
        seed,
        seed % 2 == 0
            ? fault(Kind.CLOCKS_AHEAD).group(Topology.METADATA_GROUP).amount(30 * 24).at(5_700)
            : fault(Kind.AGENT_CLOCK_WRONG).amount(30).lasting(4_000).at(4_000));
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
            .mapToObj(at -> fault(Kind.LEADER_DESERTED).lasting(900).at(at))
            .toList(),
        5_000);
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
