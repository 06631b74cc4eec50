package dev.flotilla.simulation;

import dev.flotilla.simulation.control.MoveStep;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.FaultPlanner;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Topology;
import java.util.EnumSet;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Generates simulation scenarios in which a cluster is backed up while its slots migrate. The
 * cluster has both kinds of store: sharded groups, and etcd-style groups for the metadata and for
 * the keys of the etcd API. A profile selects the allowed faults, which end at {@code chaosMillis}.
 * The nodes' options are those of the slot migration scenarios ({@link ElasticScenarios}).
 */
public final class BackupScenarios {
  private static final int REPLICAS = 3;

  /**
   * A light workload, because backups are mainly tested by the sequential writes of a separate
   * client ({@code WriteChain}). To deduplicate retries, requests have sequence numbers, which some
   * clients assign themselves, and the last {@code sessionWindow} responses are kept.
   */
  private static final WorkloadPlan WORKLOAD =
      new WorkloadPlan(
          /* clients= */ 2,
          /* operations= */ 400,
          /* keys= */ 16,
          /* thinkMillis= */ 150,
          /* readPercent= */ 20,
          /* conditionalWritePercent= */ 20,
          /* ownSequenceNumbersPercent= */ 30,
          /* leaseReadPercent= */ 0,
          /* expiringPercent= */ 20,
          /* sessionWindow= */ 8);

  private BackupScenarios() {}

  static Scenario generate(long seed, Scenarios.Profile profile) {
    SplittableRandom random = new SplittableRandom(seed);
    int nodes = REPLICAS + random.nextInt(4);
    TreeMap<Integer, SortedSet<Integer>> membersByGroup = new TreeMap<>();
    for (int group : List.of(Topology.METADATA_GROUP, Topology.KEYSPACE, 1, 2)) {
      TreeSet<Integer> members = new TreeSet<>();
      while (members.size() < REPLICAS) {
        members.add(1 + random.nextInt(nodes));
      }
      membersByGroup.put(group, members);
    }
    Topology topology = new Topology(nodes, membersByGroup, 1 + random.nextInt(2));
    int chaosMillis = 6_000 + random.nextInt(4_000);
    // These faults always include adding or removing a group, which makes slots migrate.
    List<Fault> faults =
        new FaultPlanner(random.split(), topology, Scenarios.FIRST_FAULT_MILLIS, chaosMillis)
            .generateForControlPlane(profile.faults);
    // Pause a slot migration at some of its steps while the backup takes a consistent cut (one log
    // position per group). The three zeros are the fault's duration, node and group.
    for (MoveStep step : MoveStep.values()) {
      if (random.nextInt(3) == 0) {
        faults.addFirst(
            new Fault(
                Fault.Kind.CUT_AT_STEP, Scenarios.FIRST_FAULT_MILLIS, 0, 0, 0, step.ordinal()));
      }
    }
    Scenario onReliableNetwork = of(seed, topology, faults, chaosMillis);
    return random.nextBoolean()
        ? onReliableNetwork
        : onReliableNetwork.withLinks(Scenarios.links(random.split(), profile));
  }

  /**
   * Returns a backup scenario with the given faults on a reliable network. The topology must
   * include the etcd-compatible group {@link Topology#KEYSPACE}.
   */
  public static Scenario of(long seed, Topology topology, List<Fault> faults, int chaosMillis) {
    return new Scenario(
        seed,
        Scenario.Store.KV_AND_MVCC,
        ElasticScenarios.cluster(topology, new SplittableRandom(~seed)),
        LinkConditions.RELIABLE,
        WORKLOAD,
        faults,
        chaosMillis,
        EnumSet.of(Scenario.Feature.BACKUPS));
  }
}
