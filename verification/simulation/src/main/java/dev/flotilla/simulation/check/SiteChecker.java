package dev.flotilla.simulation.check;

import dev.flotilla.control.planner.PlacementRule;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.LeaderMove;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks the placement rules of a cluster that spans several sites (data centers, which the
 * topology calls zones), which are numbered in order of preference. No change may give one site a
 * majority of a group's voters, and leaders must move to the most preferred site that can lead. The
 * checks use the leaders' own membership and the injected faults, not the view of the driver (the
 * control loop on the metadata group's leader).
 */
public final class SiteChecker {
  /**
   * The time limit for a leader to reach the preferred site. Allows for an election, a new driver,
   * the uptime that a returning node needs before it is given leaderships, and two leadership
   * transfers.
   */
  private static final long LEADER_PLACEMENT_TIMEOUT_NANOS = 10_000_000_000L;

  /**
   * The time without faults after which the driver considers every running node to have been up
   * long enough to lead.
   */
  private static final long STABLE_AFTER_NANOS = 7_000_000_000L;

  /** Allows for a response still in flight, and for clock drift. */
  private static final long TOLERANCE_NANOS = 400_000_000L;

  private record Voters(Set<Integer> nodes, long index, long sinceNanos) {}

  /** The simulated cluster, with its hosts and virtual time. */
  private final World world;

  private final Topology topology;

  /** Supplies the cluster state, which it rebuilds from the metadata group's log. */
  private final MetadataChecker metaChecker;

  /**
   * Tracks which site is partitioned or destroyed. The cluster is stable while that does not change
   * and the other sites are healthy.
   */
  private final SiteOutageTracker outages;

  // Both maps are keyed by group.
  private final Map<Integer, Voters> voters = new TreeMap<>();
  private final Map<Integer, Long> lastWellPlacedNanos = new TreeMap<>();

  /**
   * The last time at which each node was both unreachable and recorded as unresponsive ("silent")
   * in its health mark, the metadata group's record of its health.
   */
  private final Map<Integer, Long> lastUnresponsiveNanos = new TreeMap<>();

  public SiteChecker(World world, MetadataChecker metaChecker) {
    this.world = world;
    this.topology = world.topology();
    this.metaChecker = metaChecker;
    this.outages = new SiteOutageTracker(world);
  }

  /**
   * Checks the current voters and leaders. Must be called periodically. Also counts moves (slot
   * migrations) during a site outage in a coverage mark, a counter of a situation that runs should
   * reach.
   */
  public void sample() {
    outages.sample();
    world.groups().forEach(this::checkVoters);
    ClusterState state = metaChecker.state();
    if (state == null) {
      return;
    }
    world
        .coverage()
        .hitIf(
            outages.unavailableSite() != 0 && !state.slotMoves().isEmpty(),
            CoverageMark.MOVE_WHILE_SITE_AWAY);
    world.groups().forEach(group -> checkLeader(state, group));
    Host driver = world.leader(Topology.METADATA_GROUP);
    state
        .healthMarks()
        .forEach((node, health) -> {
          if (health.getSilentSinceMillis() != 0
              && !outages.isReachable(node)
              && driver != null
              && outages.isReachable(driver.id())) {
            lastUnresponsiveNanos.put(node, now());
          }
        });
  }

  /**
   * Checks the group's voters once its membership is settled (committed, and not joint). Until a
   * new group has registered its replicas, a majority of them is not enough to elect a leader.
   */
  private void checkVoters(int group) {
    CoreStatus leader = world.leaderStatus(group);
    Voters before = voters.get(group);
    if (leader == null
        || !leader.membershipSettled()
        || (leader.incarnation() != 0 && !leader.membership().isInitialised())
        || (before != null && leader.commitIndex() < before.index)) {
      return;
    }
    Set<Integer> nodes = leader.membership().voters();
    long sinceNanos = before != null && before.nodes.equals(nodes) ? before.sinceNanos : now();
    voters.put(group, new Voters(nodes, leader.commitIndex(), sinceNanos));
    if (before != null) {
      requireNoNewMajority(group, before.nodes, nodes);
    }
  }

  private void requireNoNewMajority(
      int group, Collection<Integer> before, Collection<Integer> after) {
    for (int site = 1; site <= topology.zones(); site++) {
      if (countInSite(after, site) > Math.max(after.size() / 2, countInSite(before, site))) {
        throw new Violation(
            "no planned step gives a site a majority",
            "g%d went from %s to %s".formatted(group, before, after));
      }
    }
  }

  /**
   * Checks the leader's site. In the coverage marks, "judged" means that a rule's preconditions
   * were met, and "away" means unavailable.
   */
  private void checkLeader(ClusterState state, int group) {
    Host leader = world.leader(group);
    int best = bestSite(state, group);
    boolean ruleApplies = best != 0 && hasMajority(group) && hasMajority(Topology.METADATA_GROUP);
    boolean isWellPlaced =
        leader != null && outages.isReachable(leader.id()) && topology.site(leader.id()) <= best;
    if (!ruleApplies || isWellPlaced) {
      lastWellPlacedNanos.put(group, now());
    }
    world
        .coverage()
        .hitIf(
            ruleApplies
                && outages.unavailableSite() != 0
                && now() - outages.stableSinceNanos() > LEADER_PLACEMENT_TIMEOUT_NANOS,
            CoverageMark.LEADERS_JUDGED_WHILE_SITE_AWAY);
    long sinceNanos =
        Math.max(outages.stableSinceNanos(), lastWellPlacedNanos.getOrDefault(group, now()));
    if (now() - sinceNanos > LEADER_PLACEMENT_TIMEOUT_NANOS) {
      throw new Violation(
          "leaders reach the first site that can lead",
          "g%d is not led from z%d: %s".formatted(group, best, world.leaderStatus(group)));
    }
  }

  private Set<Integer> votersOf(int group) {
    Voters known = voters.get(group);
    return known == null || metaChecker.isRemoved(group) ? Set.of() : known.nodes;
  }

  private boolean hasMajority(int group) {
    Set<Integer> nodes = votersOf(group);
    return 2 * nodes.stream().filter(outages::isReachable).count() > nodes.size();
  }

  /**
   * Returns the most preferred site with a voter that is eligible to lead, or 0 if there is none.
   */
  private int bestSite(ClusterState state, int group) {
    return votersOf(group).stream()
        .filter(node -> outages.isReachable(node) && !HealthChecker.isDegraded(state, node))
        .map(node -> state.nodes().getOrDefault(node, NodeSpec.getDefaultInstance()))
        .filter(node -> node.getState() == NodeState.NODE_STATE_ACTIVE && !node.getPaused())
        .mapToInt(node -> topology.site(node.getId()))
        .min()
        .orElse(0);
  }

  /** Checks the new groups and leadership transfers in a change of the cluster state. */
  public void onStateChange(ClusterState before, ClusterState after) {
    for (GroupSpec spec : after.groupSpecs().values()) {
      GroupSpec previous = before.groupSpecs().get(spec.getId());
      if (previous == null && !PlacementLimits.setting(before, "sites").isEmpty()) {
        requireNoNewMajority(spec.getId(), List.of(), after.hostsOf(spec.getId()));
      } else if (previous != null
          && spec.hasLeaderMove()
          && !spec.getLeaderMove().equals(previous.getLeaderMove())) {
        checkTransfer(before, spec);
      }
    }
  }

  private void checkTransfer(ClusterState state, GroupSpec spec) {
    LeaderMove move = spec.getLeaderMove();
    long atNanos = HostClock.timelineNanos(move.getCause().getStartedAtMillis());
    String description = "g" + spec.getId() + ": " + Protobufs.oneLine(move);
    // An evacuation moves a leadership off a node that is degraded (performs worse than its peers)
    // or paused for maintenance.
    if (move.getCause().getRule().equals(PlacementRule.EVACUATE.text())) {
      Voters known = voters.get(spec.getId());
      boolean ruleApplies =
          known != null
              && !spec.hasReplicaMove()
              && atNanos - Math.max(known.sinceNanos, outages.stableSinceNanos())
                  > STABLE_AFTER_NANOS;
      world.coverage().hitIf(ruleApplies, CoverageMark.EVACUATION_JUDGED);
      if (ruleApplies && topology.site(move.getTo()) > bestSite(state, spec.getId())) {
        throw new Violation("an evacuation follows the order of the sites", description);
      }
      return;
    }
    if (topology.site(move.getTo()) > topology.site(move.getFrom())) {
      throw new Violation("balancing takes no leadership to a later site", description);
    }
    Long unresponsiveNanos = lastUnresponsiveNanos.get(move.getTo());
    world.coverage().hitIf(unresponsiveNanos != null, CoverageMark.PREFERRED_AFTER_RETURN);
    if (unresponsiveNanos != null
        && atNanos - unresponsiveNanos < PlacementLimits.MIN_UPTIME.toNanos() - TOLERANCE_NANOS) {
      throw new Violation(
          "a node that was silent answers for a while before it leads", description);
    }
  }

  /**
   * Describes what a single replica relocation or leadership transfer could still improve. The list
   * must be empty at the end of a run.
   *
   * @param live the running nodes that belong to the cluster
   */
  public List<String> findProblems(List<Integer> live) {
    List<String> problems = new ArrayList<>();
    for (int group : world.groups()) {
      CoreStatus leader = world.leaderStatus(group);
      if (leader == null) {
        continue;
      }
      Set<Integer> nodes = leader.membership().voters();
      if (!live.containsAll(nodes)) {
        problems.add("g%d has the voters %s among the live nodes %s".formatted(group, nodes, live));
      }
      for (int node : live) {
        if (nodes.contains(node)
            ? isBetterLeader(node, leader.leader())
            : isBetterVoter(node, nodes)) {
          problems.add(
              "g%d on %s, led by n%d, should use n%d"
                  .formatted(group, nodes, leader.leader(), node));
        }
      }
    }
    return problems;
  }

  private boolean isBetterLeader(int node, int leader) {
    return topology.site(node) == topology.site(leader)
        ? leaderCount(leader) - leaderCount(node) >= 2
        : topology.site(node) < topology.site(leader);
  }

  private long leaderCount(int node) {
    return world.groups().stream()
        .filter(group -> world.host(node).equals(world.leader(group)))
        .count();
  }

  /**
   * Returns whether making the node a voter could end one site's majority, or give one of the two
   * most preferred sites its first voter.
   */
  private boolean isBetterVoter(int node, Set<Integer> nodes) {
    int site = topology.site(node);
    int half = nodes.size() / 2;
    boolean hasSiteMajority =
        nodes.stream().anyMatch(voter -> countInSite(nodes, topology.site(voter)) > half);
    return (hasSiteMajority && countInSite(nodes, site) < half)
        || (site <= 2 && countInSite(nodes, site) == 0);
  }

  private long countInSite(Collection<Integer> nodes, int site) {
    return nodes.stream().filter(node -> topology.site(node) == site).count();
  }

  private long now() {
    return world.timeline().nowNanos();
  }
}
