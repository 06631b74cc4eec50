package dev.flotilla.simulation;

import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.FaultPlanner;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.SiteLink;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Generates simulation scenarios for clusters that span several sites (data centers), with Raft's
 * default timeouts. The nodes' other options are those of the slot migration scenarios ({@link
 * ElasticScenarios}). A profile is a family of scenarios and selects the allowed faults, which end
 * at {@code chaosMillis}.
 */
public final class SiteScenarios {
  /**
   * The earliest time of a fault, by which the cluster has bootstrapped and stored its list of
   * sites.
   */
  private static final int FIRST_FAULT_MILLIS = 8_000;

  private static final int MIN_ROUND_TRIP_MILLIS = 60;
  private static final int MAX_ROUND_TRIP_MILLIS = 150;
  private static final int MIN_KILOBITS_PER_SECOND = 10_000;
  private static final int BALANCERS = 3;

  /**
   * A workload with long think times, because runs are long and a transaction takes half a second.
   * To deduplicate retries, requests have sequence numbers, which some clients assign themselves,
   * and the last {@code sessionWindow} responses are kept.
   */
  private static final WorkloadPlan WORKLOAD =
      new WorkloadPlan(
          /* clients= */ 1,
          /* operations= */ 400,
          /* keys= */ 16,
          /* thinkMillis= */ 300,
          /* readPercent= */ 30,
          /* conditionalWritePercent= */ 20,
          /* ownSequenceNumbersPercent= */ 30,
          /* leaseReadPercent= */ 20,
          /* expiringPercent= */ 10,
          /* sessionWindow= */ 8);

  private SiteScenarios() {}

  /**
   * Generates a scenario. Every fourth seed has no faults other than adding or removing a group.
   * Independently, every third seed uses Redis commands, and every fifth enables read caches.
   */
  static Scenario generate(long seed, Scenarios.Profile profile) {
    SplittableRandom random = new SplittableRandom(seed);
    Topology topology = topology(random.split());
    int chaosMillis = FIRST_FAULT_MILLIS + 5_000 + random.nextInt(12_000);
    List<Fault> faults =
        new FaultPlanner(random.split(), topology, FIRST_FAULT_MILLIS, chaosMillis)
            .generateForSites(profile.faults);
    if (Math.floorMod(seed, 4) == 0) {
      faults.removeIf(fault -> !isGroupChange(fault));
    }
    Scenario scenario =
        of(seed, topology, faults, chaosMillis)
            .with(
                Math.floorMod(seed, 3) == 0
                    ? Scenario.Feature.REDIS
                    : Scenario.Feature.TRANSACTIONS);
    return Math.floorMod(seed, 5) == 0 ? scenario.with(Scenario.Feature.CACHES) : scenario;
  }

  /**
   * Returns a multi-site scenario with automatic replica placement ({@code PLANNER}), both sharded
   * ({@code KV}) and etcd-compatible ({@code MVCC}) groups, and only the basic key-value clients.
   */
  public static Scenario of(long seed, Topology topology, List<Fault> faults, int chaosMillis) {
    ClusterPlan singleSitePlan = ElasticScenarios.cluster(topology, new SplittableRandom(~seed));
    // The other profiles' timeout for a stalled snapshot transfer would be only two round trips
    // between sites.
    SnapshotExchange.Options snapshots =
        new SnapshotExchange.Options(
            singleSitePlan.snapshots().chunkBytes(),
            singleSitePlan.snapshots().windowChunks(),
            0,
            SnapshotExchange.Options.DEFAULT.stallNanos());
    ClusterPlan cluster =
        new ClusterPlan(
            topology,
            RaftOptions.DEFAULT,
            singleSitePlan.wal(),
            singleSitePlan.limits(),
            snapshots,
            // The maximum clock drift, and the longest that a thread waits for a CPU.
            singleSitePlan.driftPerMillion(),
            singleSitePlan.maxWakeDelayNanos(),
            singleSitePlan.restartMillis());
    return new Scenario(
        seed,
        Scenario.Store.KV_AND_MVCC,
        cluster,
        LinkConditions.RELIABLE,
        WORKLOAD,
        faults,
        chaosMillis,
        EnumSet.of(Scenario.Feature.PLANNER));
  }

  /**
   * Returns whether the scenario has sites and no faults other than adding or removing groups,
   * which migrates slots.
   */
  static boolean isFaultFreeMultiSite(Scenario scenario) {
    return scenario.cluster().topology().hasSites()
        && scenario.faults().stream().allMatch(SiteScenarios::isGroupChange);
  }

  private static boolean isGroupChange(Fault fault) {
    return fault.kind() == Fault.Kind.ADD_GROUP || fault.kind() == Fault.Kind.REMOVE_GROUP;
  }

  /**
   * Generates a topology, usually with three sites. In a third of the clusters, the initial voters
   * are placed without regard to sites.
   */
  private static Topology topology(SplittableRandom random) {
    int sites = new int[] {2, 3, 3, 3, 3, 4}[random.nextInt(6)];
    int size = sites == 2 ? 4 : random.nextInt(4) == 0 ? 5 : 3;
    int minNodes = Math.max(sites, size);
    int initialNodes = minNodes + random.nextInt(7 - minNodes);
    boolean avoidsSiteMajority = random.nextInt(3) > 0;
    SortedMap<Integer, SortedSet<Integer>> groups = new TreeMap<>();
    for (int group : List.of(Topology.METADATA_GROUP, 1, 2)) {
      SortedSet<Integer> members = new TreeSet<>();
      while (members.size() < size) {
        int node = 1 + random.nextInt(initialNodes);
        long inSite = members.stream().filter(other -> (other - node) % sites == 0).count();
        if (!avoidsSiteMajority || inSite < size / 2) {
          members.add(node);
        }
      }
      groups.put(group, members);
    }
    return multiSiteTopology(sites, initialNodes, groups, random, random.nextBoolean());
  }

  /**
   * Returns a multi-site topology in which each site has one spare machine per initial node.
   *
   * @param maxLatency whether every link has the maximum round-trip time
   */
  public static Topology multiSiteTopology(
      int sites,
      int initialNodes,
      SortedMap<Integer, SortedSet<Integer>> groups,
      SplittableRandom random,
      boolean maxLatency) {
    List<SiteLink> links = new ArrayList<>();
    for (int one = 1; one <= sites; one++) {
      for (int other = one + 1; other <= sites; other++) {
        links.add(
            new SiteLink(
                one,
                other,
                maxLatency
                    ? MAX_ROUND_TRIP_MILLIS
                    : random.nextInt(MIN_ROUND_TRIP_MILLIS, MAX_ROUND_TRIP_MILLIS + 1),
                MIN_KILOBITS_PER_SECOND << random.nextInt(7)));
      }
    }
    int nodes = initialNodes + sites * Math.ceilDiv(initialNodes, sites);
    return new Topology(nodes, groups, BALANCERS, sites, initialNodes, links);
  }
}
