package dev.flotilla.simulation;

import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.LinkConditions;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Everything that is decided before a run begins. Equal scenarios give equal runs. A scenario with
 * fewer faults or clients is valid too, which allows shrinking.
 *
 * @param seed the source of all randomness in the run
 * @param store the state machine type of the groups
 * @param chaosMillis when all faults end; injection starts at one second
 * @param services what a cluster with a control plane runs besides an operator's orders
 */
public record Scenario(
    long seed,
    Store store,
    ClusterPlan cluster,
    LinkConditions links,
    WorkloadPlan workload,
    List<Fault> faults,
    int chaosMillis,
    Set<Service> services) {

  /** The state machines that a group may have. */
  public enum Store {
    KV,
    MVCC,
    /** Groups of both kinds, with {@code meta} and the control plane. */
    BOTH
  }

  /** The parts of the product that a run may switch on. */
  public enum Service {
    /** Health and the planner. */
    PLANNER,
    /** The service of {@code backup run}, and a chain of writes. */
    BACKUPS,
    /** Clients send their writes in batches. */
    BATCHES,
    /** More clients send transactions. */
    TRANSACTIONS,
    /** More clients send Redis commands. */
    REDIS,
    /** An operator sets quotas, and more clients fill them. */
    QUOTAS,
    /** The balancers read through caches, and more clients check those. */
    CACHES,
    /** Redis's reads find no cache, which would leave few of them to the ordinary path. */
    ORDINARY_READS,
    /** More of Redis's clients subscribe to channels, and track keys. */
    LISTENERS,
    /** One more Redis client counts and flushes keys, and replicas restart without counters. */
    KEY_COUNTS,
    /**
     * Redis commands of a few records run as large transactions, and more clients observe those.
     */
    LARGE_JOBS,
    /** Redis's clients only check that large jobs make progress. The run must have no faults. */
    HOT_KEYS,
    /** More of Redis's clients use hash fields that expire, and the balancers remove those. */
    FIELD_EXPIRY,
    /** Redis's clients only write to keys of their own, many at the same instant. */
    REDIS_BURSTS
  }

  public Scenario {
    faults = List.copyOf(faults);
  }

  public Scenario(
      long seed,
      Store store,
      ClusterPlan cluster,
      LinkConditions links,
      WorkloadPlan workload,
      List<Fault> faults,
      int chaosMillis) {
    this(seed, store, cluster, links, workload, faults, chaosMillis, EnumSet.noneOf(Service.class));
  }

  /** The same run, with one more part of the product. */
  public Scenario with(Service service) {
    Set<Service> more = EnumSet.of(service);
    more.addAll(services);
    return new Scenario(seed, store, cluster, links, workload, faults, chaosMillis, more);
  }

  Scenario withFaults(List<Fault> others) {
    return new Scenario(seed, store, cluster, links, workload, others, chaosMillis, services);
  }

  Scenario withCluster(ClusterPlan other) {
    return new Scenario(seed, store, other, links, workload, faults, chaosMillis, services);
  }

  Scenario withWorkload(WorkloadPlan other) {
    return new Scenario(seed, store, cluster, links, other, faults, chaosMillis, services);
  }

  Scenario withLinks(LinkConditions other) {
    return new Scenario(seed, store, cluster, other, workload, faults, chaosMillis, services);
  }
}
