package dev.flotilla.simulation;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.FaultPlanner;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Generates simulation scenarios for clusters with a control plane, in which groups are added and
 * removed and slots migrate. The size limits are larger than those of {@link Scenarios}, because
 * the slot table is a single log entry of 16 KiB. {@code KV} groups divide the slots among them,
 * whereas an {@code MVCC} group stores a whole etcd-compatible keyspace. A profile selects the
 * allowed faults, which end at {@code chaosMillis}.
 */
final class ElasticScenarios {
  private static final int REPLICAS = 3;

  private ElasticScenarios() {}

  static Scenario generate(long seed, Scenarios.Profile profile) {
    SplittableRandom random = new SplittableRandom(seed);
    Topology topology = topology(random.split());
    LinkConditions links = Scenarios.links(random.split(), profile);
    int chaosMillis = 5_000 + random.nextInt(5_000);
    List<Fault> faults =
        new FaultPlanner(random.split(), topology, Scenarios.FIRST_FAULT_MILLIS, chaosMillis)
            .generateForControlPlane(profile.faults);
    ClusterPlan cluster = cluster(topology, random);
    return new Scenario(
        seed,
        Scenario.Store.KV_AND_MVCC,
        cluster,
        links,
        workload(random.split()),
        faults,
        chaosMillis);
  }

  static ClusterPlan cluster(Topology topology, SplittableRandom random) {
    return new ClusterPlan(
        topology,
        Scenarios.raft(random.split()),
        new WalOptions(64 << 10, 16 << 10),
        limits(random.split()),
        // Arguments: chunk size, chunks in flight, no rate limit, and stall timeout.
        new SnapshotExchange.Options(
            8 << 10 << random.nextInt(3), 1 + random.nextInt(6), 0, 300_000_000L),
        // Clock drift in ppm, maximum scheduling delay in ns, and restart delay in ms.
        random.nextInt(3) * 100,
        (1L << random.nextInt(8)) * 10_000,
        100 + random.nextInt(1_500));
  }

  private static Topology topology(SplittableRandom random) {
    int nodes = REPLICAS + random.nextInt(3);
    List<Integer> groups = new ArrayList<>(List.of(Topology.METADATA_GROUP, 1, 2));
    if (random.nextBoolean()) {
      groups.add(3);
    }
    if (random.nextInt(3) == 0) {
      // Add an etcd-compatible group besides the metadata group and the KV groups.
      groups.add(Topology.KEYSPACE);
    }
    TreeMap<Integer, SortedSet<Integer>> membersByGroup = new TreeMap<>();
    for (int group : groups) {
      TreeSet<Integer> members = new TreeSet<>();
      while (members.size() < REPLICAS) {
        members.add(1 + random.nextInt(nodes));
      }
      membersByGroup.put(group, members);
    }
    // The last argument is the number of balancers.
    return new Topology(nodes, membersByGroup, 1 + random.nextInt(2));
  }

  private static NodeOptions.Limits limits(SplittableRandom random) {
    // Arguments: queued bytes and requests, queued bytes from peers, entry size, the bytes and
    // entries that trigger log compaction, log bytes kept, WAL size, timeout and disk reserve.
    return new NodeOptions.Limits(
        1 << 20,
        64 << random.nextInt(3),
        1 << 20,
        256 << random.nextInt(4),
        32 << 10 << random.nextInt(4),
        40 << random.nextInt(4),
        4 << 10 << random.nextInt(5),
        256 << 10 << random.nextInt(2),
        2_000,
        random.nextInt(3) * (8L << 10));
  }

  /** Generates a workload with enough keys that most slot migrations transfer some. */
  private static WorkloadPlan workload(SplittableRandom random) {
    // Arguments: clients, operations per client, keys and think time; the percentages of reads,
    // conditional writes, clients that number their own requests, lease reads and expiring keys;
    // and the deduplication window.
    return new WorkloadPlan(
        2 + random.nextInt(4),
        400,
        10 + random.nextInt(30),
        20 << random.nextInt(3),
        20 + random.nextInt(40),
        random.nextInt(40),
        random.nextInt(101),
        random.nextInt(60),
        random.nextInt(40),
        1 << random.nextInt(4));
  }
}
