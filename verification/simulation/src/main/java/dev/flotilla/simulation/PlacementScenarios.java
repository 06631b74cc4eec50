package dev.flotilla.simulation;

import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.FaultPlanner;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Generates simulation scenarios that test failure detection and the planner, which automatically
 * repairs and balances the placement of replicas and leaders. A profile selects the allowed faults,
 * which end at {@code chaosMillis}. The nodes' options are those of the slot migration scenarios
 * ({@link ElasticScenarios}).
 */
public final class PlacementScenarios {
  private static final int REPLICAS = 3;

  /**
   * A light workload with just enough writes for the nodes to detect slow disks, because these runs
   * test the planner's decisions. To deduplicate retries, requests have sequence numbers, which
   * some clients assign themselves, and the last {@code sessionWindow} responses are kept.
   */
  private static final WorkloadPlan WORKLOAD =
      new WorkloadPlan(
          /* clients= */ 3,
          /* operations= */ 400,
          /* keys= */ 24,
          /* thinkMillis= */ 120,
          /* readPercent= */ 20,
          /* conditionalWritePercent= */ 20,
          /* ownSequenceNumbersPercent= */ 30,
          /* leaseReadPercent= */ 0,
          /* expiringPercent= */ 0,
          /* sessionWindow= */ 8);

  private PlacementScenarios() {}

  static Scenario generate(long seed, Scenarios.Profile profile) {
    SplittableRandom random = new SplittableRandom(seed);
    Topology topology = topology(random.split());
    int chaosMillis = 8_000 + random.nextInt(6_000);
    List<Fault> faults =
        new FaultPlanner(random.split(), topology, Scenarios.FIRST_FAULT_MILLIS, chaosMillis)
            .generateForPlacement(profile.faults);
    return of(seed, topology, faults, chaosMillis);
  }

  /**
   * Returns a placement scenario with the given faults. The cluster has both slot-owning ({@code
   * KV}) and etcd-style ({@code MVCC}) groups. The network is otherwise reliable, so that every
   * unhealthy node has a known cause.
   */
  public static Scenario of(long seed, Topology topology, List<Fault> faults, int chaosMillis) {
    SplittableRandom random = new SplittableRandom(~seed);
    // A random delay and jitter in nanoseconds, no message faults, and in-order delivery.
    LinkConditions links =
        new LinkConditions(
            50_000L << random.nextInt(5),
            50_000L << random.nextInt(6),
            0,
            0,
            0,
            0,
            0,
            /* ordered= */ true);
    return new Scenario(
        seed,
        Scenario.Store.KV_AND_MVCC,
        ElasticScenarios.cluster(topology, random),
        links,
        WORKLOAD,
        faults,
        chaosMillis,
        EnumSet.of(Scenario.Feature.PLANNER));
  }

  /**
   * Generates a topology. In about half of the clusters, the initial voters are placed without
   * regard to zones.
   */
  private static Topology topology(SplittableRandom random) {
    int initialNodes = 4 + random.nextInt(3);
    int zones = random.nextInt(4) == 0 ? 2 * random.nextInt(2) : REPLICAS;
    boolean spreadOverZones = zones == REPLICAS && random.nextBoolean();
    List<Integer> groups = new ArrayList<>(List.of(Topology.METADATA_GROUP));
    IntStream.rangeClosed(1, 2 + random.nextInt(3)).forEach(groups::add);
    TreeMap<Integer, SortedSet<Integer>> membersByGroup = new TreeMap<>();
    for (int group : groups) {
      TreeSet<Integer> members = new TreeSet<>();
      while (members.size() < REPLICAS) {
        int node = 1 + random.nextInt(initialNodes);
        if (!spreadOverZones || members.stream().noneMatch(other -> (other - node) % zones == 0)) {
          members.add(node);
        }
      }
      membersByGroup.put(group, members);
    }
    // Up to three spare nodes may join later, and there are one or two balancers.
    return new Topology(
        initialNodes + random.nextInt(4),
        membersByGroup,
        1 + random.nextInt(2),
        zones,
        initialNodes);
  }
}
