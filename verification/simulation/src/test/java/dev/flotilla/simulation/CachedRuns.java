package dev.flotilla.simulation;

import static dev.flotilla.simulation.FaultBuilder.fault;
import static dev.flotilla.simulation.ScriptedRuns.cluster;

import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/** Short runs in which two balancers read few keys through their caches, under chosen faults. */
public final class CachedRuns {
  private static final long MILLIS = 1_000_000L;
  private static final int START = 1_000;
  private static final int CHAOS_MILLIS = 5_000;

  /** Links slow enough for a write to complete while a roll call is in flight. */
  private static final LinkConditions LINKS =
      new LinkConditions(100_000, 4 * MILLIS, 0, 0, 0, 0, 0, true);

  private CachedRuns() {}

  /** Clients hardly pause, and two groups answer at different instants. */
  public static Scenario busy(long seed) {
    return withoutMeta(seed, 3, 2, LINKS, workload(6, 4, 10), List.of());
  }

  /** Many keys change while a balancer is suspended. */
  public static Scenario lagging(long seed) {
    List<Fault> faults = new ArrayList<>();
    for (int at = START; at < CHAOS_MILLIS; at += 400) {
      faults.add(fault(Kind.BALANCER_PAUSE).lasting(300).at(at));
    }
    return withoutMeta(seed, 3, 1, LINKS, workload(8, 24, 30), faults);
  }

  /** Log entries are infrequent, so an expired key stays stored for a while. */
  public static Scenario quiet(long seed) {
    return withoutMeta(seed, 3, 1, LINKS, workload(1, 2, 300), List.of());
  }

  /** Leaders go on answering after they were deposed, or answer late. */
  public static Scenario deposed(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Fault> faults = new ArrayList<>();
    for (int at = START; at < CHAOS_MILLIS; at += 500 + random.nextInt(400)) {
      faults.add(
          switch (random.nextInt(4)) {
            case 0 -> fault(Kind.SLOW_DISK).amount(900).lasting(100).at(at);
            case 1 -> fault(Kind.PAUSE).lasting(400 + random.nextInt(400)).at(at);
            case 2 -> fault(Kind.KILL).lasting(100).at(at);
            default -> fault(Kind.TRANSFER).lasting(400).at(at);
          });
    }
    LinkConditions links =
        new LinkConditions(100_000, 2 * MILLIS, 0, 0, 0, 2_000, 400 * MILLIS, true);
    return withoutMeta(seed, 3, 1, links, workload(6, 6, 15), faults);
  }

  /** Voters lose their disks, and are replaced by other nodes. */
  public static Scenario members(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Fault> faults = new ArrayList<>();
    for (int at = START; at < CHAOS_MILLIS; at += 400) {
      faults.add(
          at < 2_500
              ? fault(Kind.WIPE).node(1 + random.nextInt(3)).lasting(1).at(at)
              : fault(Kind.MEMBERS).amount(1 + 3 * random.nextInt(100)).at(at));
    }
    return withoutMeta(seed, 5, 1, LINKS, workload(3, 3, 30), faults);
  }

  /** The steps of transactions come late, so that their keys stay locked. */
  public static Scenario locks(long seed) {
    return withMeta(
        seed,
        workload(3, 4, 15),
        List.of(fault(Kind.TXN_TROUBLE).amount(15).lasting(9_000).at(START)),
        2_500,
        Scenario.Feature.TRANSACTIONS);
  }

  /** Half of the slots move there and back, and for a while one balancer does not learn of it. */
  public static Scenario moves(long seed) {
    List<Fault> faults =
        List.of(
            fault(Kind.BALANCER_RESTART).node(1).amount(1).lasting(1_200).at(START),
            fault(Kind.WEIGH_GROUP).amount(2).at(START + 200),
            fault(Kind.WEIGH_GROUP).amount(5).at(2_400));
    return withMeta(seed, workload(4, 12, 10), faults, 3_200, Scenario.Feature.CACHES);
  }

  public static Scenario restores(long seed) {
    return CacheScenarios.withCaches(ContendedRuns.cuts(seed));
  }

  /**
   * Clients use the Redis port and the stale-read port, and the second balancer is briefly
   * partitioned.
   */
  public static Scenario redis(long seed) {
    List<Fault> faults =
        List.of(
            fault(Kind.TXN_TROUBLE).amount(5).lasting(9_000).at(START),
            fault(Kind.PARTITION).amount(8).lasting(250).at(3_000));
    return withMeta(seed, workload(1, 4, 400), faults, 4_000, Scenario.Feature.REDIS);
  }

  private static WorkloadPlan workload(int clients, int keys, int thinkMillis) {
    return new WorkloadPlan(clients, 400, keys, thinkMillis, 35, 10, 30, 0, 0, 8);
  }

  private static Scenario withMeta(
      long seed, WorkloadPlan workload, List<Fault> faults, int millis, Scenario.Feature clients) {
    ClusterPlan plan =
        ElasticScenarios.cluster(cluster(2, 2, 0, "1", "1", "2"), new SplittableRandom(~seed));
    return CacheScenarios.withCaches(
        new Scenario(seed, Scenario.Store.KV_AND_MVCC, plan, LINKS, workload, faults, millis)
            .with(clients));
  }

  private static Scenario withoutMeta(
      long seed,
      int nodes,
      int groupCount,
      LinkConditions links,
      WorkloadPlan workload,
      List<Fault> faults) {
    SortedMap<Integer, SortedSet<Integer>> groups = new TreeMap<>();
    for (int group = 1; group <= groupCount; group++) {
      groups.put(group, new TreeSet<>(List.of(1, 2, 3)));
    }
    ClusterPlan drawn = Scenarios.generate(seed, Scenarios.Profile.SWARM).cluster();
    ClusterPlan plan =
        new ClusterPlan(
            new Topology(nodes, groups, 2),
            hasty(drawn.raft()),
            drawn.wal(),
            drawn.limits(),
            drawn.snapshots(),
            drawn.driftPerMillion(),
            2 * MILLIS,
            drawn.restartMillis());
    return CacheScenarios.withCaches(
        new Scenario(seed, Scenario.Store.KV, plan, links, workload, faults, CHAOS_MILLIS));
  }

  /** Shortens the Raft timeouts, so that an election finishes before a roll call times out. */
  private static RaftOptions hasty(RaftOptions drawn) {
    return new RaftOptions(
        40 * MILLIS,
        200 * MILLIS,
        400 * MILLIS,
        60 * MILLIS,
        drawn.maxAppendBytes(),
        drawn.maxInflightBytes(),
        drawn.maxInflightAppends(),
        drawn.maxUncommittedBytes(),
        drawn.maxCachedBytes(),
        400 * MILLIS,
        false,
        40 * MILLIS,
        drawn.quiesce());
  }
}
