package dev.flotilla.simulation;

import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.redis.CommandMix;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.LinkConditions;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * All parameters of a simulation run, fixed before the run begins. Equal scenarios give identical
 * runs. Removing faults or clients leaves a valid scenario, which allows a failing one to be
 * shrunk.
 *
 * @param seed the source of all randomness in the run
 * @param store the state machine type of the groups
 * @param faultsEndMillis the time at which all faults end; fault injection starts at one second
 * @param features the optional features and clients that are enabled
 */
public record Scenario(
    long seed,
    Store store,
    ClusterPlan cluster,
    LinkConditions links,
    WorkloadPlan workload,
    List<Fault> faults,
    int faultsEndMillis,
    Set<Feature> features) {

  /**
   * The state machine types: the key-value store whose keys are spread over groups by slot, the
   * etcd-compatible MVCC store in a single group, or both.
   */
  public enum Store {
    KV,
    MVCC,
    /** Groups of both types, plus the metadata group and the control plane. */
    KV_AND_MVCC
  }

  /** The optional features and clients that a run can enable. */
  public enum Feature {
    /** Health monitoring and the planner, which places replicas and leaders, are running. */
    PLANNER,
    /**
     * The continuous backup service ({@code backup run}) is running, and a client makes sequential
     * writes by which restores are checked.
     */
    BACKUPS,
    /** Clients send their writes in batches. */
    BATCHES,
    /** Additional clients send transactions. */
    TRANSACTIONS,
    /** The Java client's job queue runs beside the {@link #TRANSACTIONS}. */
    JOBS,
    /** Additional clients send Redis commands. */
    REDIS,
    /** An operator sets storage quotas, and additional clients exhaust them. */
    QUOTAS,
    /** The balancers cache records, and additional clients check the cached reads. */
    CACHES,
    /**
     * Redis reads bypass the balancers' caches, which would otherwise leave few reads for the
     * leaders to serve.
     */
    UNCACHED_READS,
    /** Additional Redis clients subscribe to channels and use CLIENT TRACKING. */
    REDIS_SUBSCRIBERS,
    /**
     * An additional Redis client sends DBSIZE and FLUSHDB, and replicas sometimes restart without
     * the stored key counts that serve DBSIZE, as after an upgrade.
     */
    REDIS_KEY_COUNTS,
    /**
     * Redis commands on just a few records use the two-phase locking protocol that is normally
     * reserved for commands too large for one commit, and additional clients check their atomicity.
     */
    LARGE_TRANSACTIONS,
    /**
     * Redis clients only check that large transactions make progress on contended keys. The run
     * must have no faults.
     */
    HOT_KEYS,
    /** Some Redis values and messages are large, with sizes so small that they are cheap. */
    LARGE_VALUES,
    /** Redis clients read and patch ranges of a string of several pages. */
    PAGED_STRINGS,
    /** The write-back caches keep changing their sizes. */
    RESIZED_CACHES,
    /**
     * Additional Redis clients use hash fields with a TTL, and the balancers delete the expired
     * fields.
     */
    FIELD_EXPIRY,
    /** Redis clients only write to disjoint keys, many at the same instant. */
    REDIS_BURSTS,
    /** Redis clients only overwrite the same keys, in long pipelines through all balancers. */
    OVERLAPPING_PIPELINES,
    /**
     * Records cost time, and the disks read slowly, so that nodes prefetch and hold background work
     * back.
     */
    WORK_COSTS,
    /** Additional Redis clients check that FLUSHDB is atomic. */
    REDIS_FLUSHES,
    // Each of these adds Redis clients that compete for the keys of a small database.
    REDIS_PIPELINES(CommandMix.PIPELINES),
    REDIS_WAITERS(CommandMix.WAITERS),
    REDIS_LISTINGS(CommandMix.LISTINGS),
    REDIS_ATOMIC_FLUSHES(CommandMix.FLUSHES),
    REDIS_WATCHES(CommandMix.WATCHES),
    REDIS_EXPIRY(CommandMix.EXPIRY),
    REDIS_DEADLINES(CommandMix.DEADLINES);

    final @Nullable CommandMix mix;

    Feature() {
      this(null);
    }

    Feature(@Nullable CommandMix mix) {
      this.mix = mix;
    }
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
      int faultsEndMillis) {
    this(
        seed,
        store,
        cluster,
        links,
        workload,
        faults,
        faultsEndMillis,
        EnumSet.noneOf(Feature.class));
  }

  /** Returns a copy of this scenario with one more feature enabled. */
  public Scenario with(Feature feature) {
    Set<Feature> more = EnumSet.of(feature);
    more.addAll(features);
    return new Scenario(seed, store, cluster, links, workload, faults, faultsEndMillis, more);
  }

  Scenario withFaults(List<Fault> others) {
    return new Scenario(seed, store, cluster, links, workload, others, faultsEndMillis, features);
  }

  Scenario withCluster(ClusterPlan other) {
    return new Scenario(seed, store, other, links, workload, faults, faultsEndMillis, features);
  }

  Scenario withWorkload(WorkloadPlan other) {
    return new Scenario(seed, store, cluster, links, other, faults, faultsEndMillis, features);
  }

  Scenario withLinks(LinkConditions other) {
    return new Scenario(seed, store, cluster, other, workload, faults, faultsEndMillis, features);
  }
}
