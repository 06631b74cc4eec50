package dev.flotilla.simulation;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.FaultPlanner;
import dev.flotilla.simulation.faults.TxnFaults;
import dev.flotilla.simulation.faults.TxnStep;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Generates simulation scenarios that test transactions, by adding transactional clients and
 * coordinator faults to the scenarios of other profiles (scenario families).
 */
public final class TxnScenarios {
  private static final int BALANCERS = 2;

  private TxnScenarios() {}

  /** Returns the features that add a mix of Redis commands on a small database. */
  static List<Scenario.Feature> commandMixes() {
    return Stream.of(Scenario.Feature.values()).filter(feature -> feature.mix != null).toList();
  }

  /**
   * Generates a scenario based on one with slot migrations ({@code ELASTIC}). One seed in four also
   * has backups, and one in four has batched writes.
   *
   * @param clients the kind of transactional clients to add
   */
  static Scenario generate(long seed, Scenario.Feature clients) {
    Scenario base =
        Scenarios.generate(
            seed,
            switch (Math.floorMod(seed, 4)) {
              case 0 -> Scenarios.Profile.BACKUP;
              case 1 -> Scenarios.Profile.BATCHES;
              default -> Scenarios.Profile.ELASTIC;
            });
    SplittableRandom random = new SplittableRandom(seed * 31 + 7);
    List<Fault> faults = new ArrayList<>(base.faults());
    faults.addAll(
        new FaultPlanner(
                random.split(),
                base.cluster().topology(),
                Scenarios.FIRST_FAULT_MILLIS,
                base.faultsEndMillis())
            .generateForTransactions());
    faults.sort(Comparator.comparingInt(Fault::atMillis));
    // Arguments: clients, operations per client, keys and think time; the percentages of reads,
    // conditional writes, clients that assign their own sequence numbers for deduplication, lease
    // reads and expiring keys; and the deduplication window.
    WorkloadPlan workload =
        new WorkloadPlan(
            1 + random.nextInt(3),
            400,
            4 + random.nextInt(24),
            25 << random.nextInt(3),
            20 + random.nextInt(40),
            random.nextInt(40),
            random.nextInt(101),
            random.nextInt(60),
            random.nextInt(40),
            1 << random.nextInt(4));
    return withClients(
        clients, base.withFaults(faults).withWorkload(workload), random.nextBoolean());
  }

  /**
   * Returns the scenario with large transactions (Redis commands that run in several steps with
   * two-phase locking), whose coordinators die and stall. Some seeds also enable caches or quotas.
   */
  static Scenario withLargeTransactions(Scenario base) {
    SplittableRandom random = new SplittableRandom(base.seed() * 41 + 13);
    List<Fault> faults = new ArrayList<>(base.faults());
    for (TxnStep step : TxnStep.LARGE) {
      faults.add(
          new Fault(
              random.nextBoolean() ? Fault.Kind.COORDINATOR_DIES : Fault.Kind.COORDINATOR_STALLS,
              random.nextInt(Scenarios.FIRST_FAULT_MILLIS, base.faultsEndMillis()),
              // The duration, followed by the node, the group and the step at which the fault
              // occurs, before or after its response.
              50 << random.nextInt(7),
              0,
              1,
              step.encode(random.nextBoolean())));
    }
    faults.sort(Comparator.comparingInt(Fault::atMillis));
    Scenario large = base.withFaults(faults).with(Scenario.Feature.LARGE_TRANSACTIONS);
    return switch (random.nextInt(4)) {
      case 0 -> CacheScenarios.withCaches(large);
      case 1 -> large.with(Scenario.Feature.QUOTAS);
      default -> large;
    };
  }

  /**
   * Returns the scenario with additional clients and two balancers.
   *
   * @param clients the kind of clients to add
   * @param largeReserve whether the disk reserve (the free space below which a node rejects writes)
   *     is so large that a run cannot use it up
   */
  public static Scenario withClients(
      Scenario.Feature clients, Scenario base, boolean largeReserve) {
    ClusterPlan plan = base.cluster();
    NodeOptions.Limits limits = plan.limits();
    return base.with(clients)
        .withCluster(
            new ClusterPlan(
                new Topology(plan.topology().nodes(), plan.topology().groups(), BALANCERS),
                plan.raft(),
                plan.wal(),
                largeReserve
                    ? withReserve(limits, 2 * TxnFaults.MAX_BYTES_WRITTEN_PER_RUN)
                    : limits,
                plan.snapshots(),
                // The maximum clock drift, and the longest that a thread waits for a CPU.
                plan.driftPerMillion(),
                plan.maxWakeDelayNanos(),
                plan.restartMillis()));
  }

  private static NodeOptions.Limits withReserve(NodeOptions.Limits limits, long bytes) {
    return new NodeOptions.Limits(
        limits.maxQueuedBytes(),
        limits.maxQueuedRequests(),
        limits.maxPeerBytes(),
        limits.maxEntryBytes(),
        limits.compactBytes(),
        limits.compactEntries(),
        // The amount of log that compaction retains for slow followers.
        limits.keepBytes(),
        limits.maxWalBytes(),
        limits.defaultTimeoutMillis(),
        bytes);
  }
}
