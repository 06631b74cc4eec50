package dev.flotilla.simulation;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.replica.ActiveReplicas;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.simulation.Scenario.Store;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.FaultPlanner;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Topology;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Generates a random simulation scenario from a seed and a profile. Size limits are tiny, so that
 * events that are rare in production (a full WAL segment, a snapshot, a full deduplication window)
 * become common.
 */
public final class Scenarios {
  private static final long MILLIS = 1_000_000L;
  static final int FIRST_FAULT_MILLIS = 1_000;

  private Scenarios() {}

  public static Scenario generate(long seed, Profile profile) {
    if (profile == Profile.PARALLEL) {
      Scenario serial =
          switch (Math.floorMod(seed, 8)) {
            case 0 -> generate(seed, Profile.ELASTIC);
            case 4 -> generate(seed, Profile.SWARM, _ -> manyGroups());
            default -> generate(seed, Profile.SWARM);
          };
      int threads = 2 << new SplittableRandom(~seed).nextInt(3);
      return serial.withCluster(serial.cluster().withApplyThreads(threads));
    }
    if (profile == Profile.STORAGE) {
      Scenario base = generate(seed, Math.floorMod(seed, 4) == 0 ? Profile.ELASTIC : Profile.SWARM);
      FaultPlanner planner =
          new FaultPlanner(
              new SplittableRandom(~seed),
              base.cluster().topology(),
              FIRST_FAULT_MILLIS,
              base.faultsEndMillis());
      return base.withFaults(
          Stream.concat(base.faults().stream(), planner.generateForEngines().stream())
              .sorted(Comparator.comparingInt(Fault::atMillis))
              .toList());
    }
    if (profile == Profile.PLACEMENT) {
      return PlacementScenarios.generate(seed, profile);
    }
    if (profile == Profile.SITES) {
      return SiteScenarios.generate(seed, profile);
    }
    if (profile == Profile.BACKUP) {
      return BackupScenarios.generate(seed, profile);
    }
    if (profile == Profile.TRANSACTIONS) {
      return TxnScenarios.generate(seed, Scenario.Feature.TRANSACTIONS);
    }
    if (profile == Profile.REDIS) {
      List<Scenario.Feature> mixes = TxnScenarios.commandMixes();
      Scenario scenario =
          TxnScenarios.generate(seed, Scenario.Feature.REDIS)
              .with(Scenario.Feature.REDIS_KEY_COUNTS)
              .with(mixes.get(new SplittableRandom(seed * 43 + 5).nextInt(mixes.size())));
      // Keyspace notifications change the write path of all commands, so only half of the runs
      // enable them.
      return new SplittableRandom(~seed).nextBoolean()
          ? scenario.with(Scenario.Feature.REDIS_SUBSCRIBERS)
          : scenario;
    }
    if (profile == Profile.LARGE) {
      Scenario scenario = TxnScenarios.withLargeTransactions(generate(seed, Profile.REDIS));
      return switch (Math.floorMod(seed, 6)) {
        case 0, 3 -> scenario.with(Scenario.Feature.LARGE_VALUES);
        case 1 -> scenario.with(Scenario.Feature.PAGED_STRINGS);
        case 2 -> scenario.with(Scenario.Feature.RESIZED_CACHES);
        default -> scenario;
      };
    }
    if (profile == Profile.JOBS) {
      return generate(seed, Profile.TRANSACTIONS).with(Scenario.Feature.JOBS);
    }
    if (profile == Profile.QUOTAS) {
      return TxnScenarios.generate(
              seed,
              Math.floorMod(seed, 3) == 0 ? Scenario.Feature.TRANSACTIONS : Scenario.Feature.REDIS)
          .with(Scenario.Feature.QUOTAS);
    }
    if (profile == Profile.CACHES) {
      return CacheScenarios.generate(seed);
    }
    if (profile == Profile.BATCHES) {
      return ElasticScenarios.generate(seed, profile).with(Scenario.Feature.BATCHES);
    }
    if (profile.store == Store.KV_AND_MVCC) {
      return ElasticScenarios.generate(seed, profile);
    }
    return generate(seed, profile, Scenarios::topology);
  }

  private static Scenario generate(
      long seed, Profile profile, Function<SplittableRandom, Topology> topologies) {
    SplittableRandom random = new SplittableRandom(seed);
    Topology topology = topologies.apply(random.split());
    LinkConditions links = links(random.split(), profile);
    // The time at which the faults end.
    int chaosMillis = 6_000 + random.nextInt(14_000);
    List<Fault> faults =
        new FaultPlanner(random.split(), topology, FIRST_FAULT_MILLIS, chaosMillis)
            .generate(profile.faults);
    RaftOptions raft = raft(random.split());
    NodeOptions.Limits limits = limits(random.split());
    // Arguments: chunk size, chunks in flight, no rate limit, and stall timeout.
    SnapshotExchange.Options snapshots =
        new SnapshotExchange.Options(
            64 << random.nextInt(5), 1 + random.nextInt(6), 0, 300 * MILLIS);
    WorkloadPlan workload = workload(random.split());
    ClusterPlan cluster =
        new ClusterPlan(
            topology,
            raft,
            new WalOptions(4 << 10, 1 << 10),
            limits,
            snapshots,
            // Clock drift in ppm, maximum scheduling delay in ns, and restart delay in ms.
            random.nextInt(3) * 10_000,
            (1L << random.nextInt(10)) * 10_000,
            100 + random.nextInt(1_500));
    return new Scenario(seed, profile.store, cluster, links, workload, faults, chaosMillis);
  }

  private static Topology topology(SplittableRandom random) {
    int size = random.nextInt(6) == 0 ? 5 : 3;
    int nodes = size + random.nextInt(3);
    int groups = 1 + random.nextInt(3);
    TreeMap<Integer, SortedSet<Integer>> membersByGroup = new TreeMap<>();
    for (int group = 1; group <= groups; group++) {
      TreeSet<Integer> members = new TreeSet<>();
      while (members.size() < size) {
        members.add(1 + random.nextInt(nodes));
      }
      membersByGroup.put(group, members);
    }
    // The last argument is the number of balancers.
    return new Topology(nodes, membersByGroup, 1 + random.nextInt(2));
  }

  /**
   * Returns a topology with enough groups to trigger the optimization in which a node's event loop
   * visits only the replicas that have work.
   */
  private static Topology manyGroups() {
    TreeMap<Integer, SortedSet<Integer>> membersByGroup = new TreeMap<>();
    for (int group = 1; group <= ActiveReplicas.MIN_REPLICAS; group++) {
      membersByGroup.put(group, new TreeSet<>(List.of(1, 2, 3)));
    }
    return new Topology(3, membersByGroup, 1);
  }

  static RaftOptions raft(SplittableRandom random) {
    RaftOptions defaults = RaftOptions.DEFAULT;
    // The random arguments are the append size, the bytes and appends in flight, the uncommitted
    // and cached bytes, and whether lease reads and quiescence (no heartbeats in idle groups) are
    // enabled.
    return new RaftOptions(
        defaults.heartbeatNanos(),
        defaults.electionTimeoutMinNanos(),
        defaults.electionTimeoutMaxNanos(),
        defaults.leaderLostElectionNanos(),
        256 << random.nextInt(4),
        2 << 10 << random.nextInt(4),
        1 + random.nextInt(8),
        1 << 10 << random.nextInt(6),
        1 << 10 << random.nextInt(6),
        defaults.transferTimeoutNanos(),
        random.nextBoolean(),
        defaults.leaseMarginNanos(),
        random.nextBoolean());
  }

  private static NodeOptions.Limits limits(SplittableRandom random) {
    // Arguments: queued bytes and requests, queued bytes from peers, entry size, the bytes and
    // entries that trigger log compaction, log bytes kept, WAL size, timeout and disk reserve.
    return new NodeOptions.Limits(
        16 << 10 << random.nextInt(4),
        8 << random.nextInt(5),
        64 << 10 << random.nextInt(4),
        256 << random.nextInt(4),
        2 << 10 << random.nextInt(5),
        10 << random.nextInt(5),
        256 << random.nextInt(5),
        32 << 10 << random.nextInt(3),
        2_000,
        random.nextInt(3) * (8 << 10));
  }

  static LinkConditions links(SplittableRandom random, Profile profile) {
    if (!profile.unreliableLinks) {
      return LinkConditions.RELIABLE;
    }
    // Arguments: delay and jitter; the rates of lost, duplicated, replayed and slow messages; the
    // extra delay of slow messages; and whether delivery is in order.
    return new LinkConditions(
        50_000L << random.nextInt(6),
        50_000L << random.nextInt(9),
        rate(random),
        rate(random),
        rate(random) / 4,
        rate(random),
        MILLIS << random.nextInt(11),
        random.nextBoolean());
  }

  /** Returns a random rate per million messages: either 0, or from 10 to 50,000. */
  private static int rate(SplittableRandom random) {
    return random.nextBoolean() ? 0 : (int) Math.pow(10, 1 + 3.7 * random.nextDouble());
  }

  private static WorkloadPlan workload(SplittableRandom random) {
    // Arguments: clients, operations per client, keys and think time; the percentages of reads,
    // conditional writes, clients that number their own requests, lease reads and expiring keys;
    // and the deduplication window.
    return new WorkloadPlan(
        1 + random.nextInt(8),
        40 + random.nextInt(400),
        1 + random.nextInt(10),
        5 << random.nextInt(6),
        20 + random.nextInt(60),
        random.nextInt(70),
        random.nextInt(101),
        random.nextInt(60),
        random.nextInt(30),
        1 << random.nextInt(4));
  }

  /**
   * A family of scenarios, which selects the state machine type (the sharded {@code KV} store, the
   * etcd-compatible {@code MVCC} store, or both) and the allowed faults. Profiles that are built on
   * another profile's scenario inherit its faults, and need not list any.
   */
  public enum Profile {
    /** Swarm testing of the sharded store: each run enables a random subset of the fault kinds. */
    SWARM(Store.KV, EnumSet.allOf(Fault.Kind.class), /* unreliableLinks= */ true),
    /** The sharded store without faults, on a reliable network. */
    CALM(Store.KV, EnumSet.noneOf(Fault.Kind.class), /* unreliableLinks= */ false),
    MVCC(Store.MVCC, EnumSet.allOf(Fault.Kind.class), /* unreliableLinks= */ true),

    /**
     * Groups are added and removed, so slots migrate. Membership changes only by draining a node.
     * Clock skew is always temporary, because slots never migrate between groups whose clocks are
     * far apart.
     */
    ELASTIC(
        Store.KV_AND_MVCC,
        kinds(Fault.Kind.KILL, Fault.Kind.SATURATED_SLOT, Fault.Kind.MEMBERS, Fault.Kind.WALL_JUMP),
        /* unreliableLinks= */ true),
    /**
     * Health monitoring and automatic placement of replicas and leaders. Wall clocks agree, because
     * the checks rely on the timestamps that the control plane gives its decisions. Slots migrate
     * only to balance data sizes.
     */
    PLACEMENT(Store.KV_AND_MVCC, placementFaults(), /* unreliableLinks= */ true),
    /**
     * Backups during slot migrations. Faults set some nodes' wall clocks ahead for good, and with
     * them the timestamps in their groups' logs. Replicas are not relocated: on nodes with correct
     * clocks, such a group would fail the check that its timestamps are not ahead of its nodes'
     * clocks.
     */
    BACKUP(Store.KV_AND_MVCC, backupFaults(), /* unreliableLinks= */ true),
    /** Like {@link #ELASTIC}, with batched writes. */
    BATCHES(Store.KV_AND_MVCC, ELASTIC.faults, /* unreliableLinks= */ true),
    /** Like {@link #ELASTIC}, {@link #BATCHES} or {@link #BACKUP}, with transactions. */
    TRANSACTIONS(Store.KV_AND_MVCC, EnumSet.noneOf(Fault.Kind.class), /* unreliableLinks= */ true),
    /** Like {@link #TRANSACTIONS}, but the transactions come from Redis commands. */
    REDIS(Store.KV_AND_MVCC, EnumSet.noneOf(Fault.Kind.class), /* unreliableLinks= */ true),
    /**
     * Like {@link #REDIS}, but many commands use the two-phase locking protocol for large
     * transactions.
     */
    LARGE(Store.KV_AND_MVCC, EnumSet.noneOf(Fault.Kind.class), /* unreliableLinks= */ true),
    /**
     * Like {@link #REDIS} or {@link #TRANSACTIONS}, with storage quotas that track usage, reject
     * writes and evict keys.
     */
    QUOTAS(Store.KV_AND_MVCC, EnumSet.noneOf(Fault.Kind.class), /* unreliableLinks= */ true),
    /** Like {@link #TRANSACTIONS}, with a job queue whose workers die, pause and hang. */
    JOBS(Store.KV_AND_MVCC, EnumSet.noneOf(Fault.Kind.class), /* unreliableLinks= */ true),
    /**
     * Like {@link #SWARM}, {@link #ELASTIC}, {@link #TRANSACTIONS} or {@link #REDIS}, with two
     * balancers that cache reads.
     */
    CACHES(Store.KV_AND_MVCC, EnumSet.noneOf(Fault.Kind.class), /* unreliableLinks= */ true),
    /**
     * Like {@link #SWARM}, but a node applies the entries of different groups in parallel. One seed
     * in eight is based on {@link #ELASTIC} instead, and one in eight has many groups.
     */
    PARALLEL(Store.KV, EnumSet.allOf(Fault.Kind.class), /* unreliableLinks= */ true),
    /** Like {@link #SWARM} or {@link #ELASTIC}, with storage engines that stall and fail. */
    STORAGE(Store.KV, EnumSet.noneOf(Fault.Kind.class), /* unreliableLinks= */ true),

    /**
     * Distant sites (data centers) that are partitioned, slowed and destroyed during transactions
     * and slot migrations.
     */
    SITES(Store.KV_AND_MVCC, siteFaults(), /* unreliableLinks= */ false);

    private final Store store;
    final Set<Fault.Kind> faults;
    private final boolean unreliableLinks;

    Profile(Store store, Set<Fault.Kind> faults, boolean unreliableLinks) {
      this.store = store;
      this.faults = faults;
      this.unreliableLinks = unreliableLinks;
    }

    /**
     * Returns the fault kinds that are declared from {@code first} to {@code last}, except for the
     * given ones. {@code MEMBERS} is a manual membership change, {@code TRANSFER} a leadership
     * transfer, and {@code WALL_JUMP} a jump of a wall clock. The {@code STEP} faults hit the steps
     * of a slot migration, and {@code SATURATED_SLOT} floods a migrating slot with writes. {@code
     * TROUBLE} means dropped, delayed or repeated requests.
     */
    private static Set<Fault.Kind> kinds(
        Fault.Kind first, Fault.Kind last, Fault.Kind... excluded) {
      Set<Fault.Kind> kinds = EnumSet.range(first, last);
      Stream.of(excluded).forEach(kinds::remove);
      return kinds;
    }

    private static Set<Fault.Kind> backupFaults() {
      Set<Fault.Kind> kinds =
          kinds(
              Fault.Kind.KILL,
              Fault.Kind.KILL_AT_STEP,
              Fault.Kind.MEMBERS,
              Fault.Kind.WALL_JUMP,
              Fault.Kind.ADD_EMPTY_GROUP,
              Fault.Kind.DRAIN_NODE);
      kinds.add(Fault.Kind.STEP_TROUBLE);
      kinds.addAll(kinds(Fault.Kind.CLOCKS_AHEAD, Fault.Kind.BACKUPS_DAMAGED));
      return kinds;
    }

    /**
     * Returns the fault kinds of multi-site runs, including a long cooldown between automatic
     * placement changes. Losses of single disks and manual membership changes are excluded, because
     * both can give one site a majority of a group's voters.
     */
    private static Set<Fault.Kind> siteFaults() {
      Set<Fault.Kind> kinds = kinds(Fault.Kind.LONG_COOLDOWN, Fault.Kind.SITE_SLOW);
      kinds.addAll(
          List.of(
              Fault.Kind.KILL,
              Fault.Kind.POWER_LOSS,
              Fault.Kind.PAUSE,
              Fault.Kind.ISOLATE,
              Fault.Kind.TRANSFER,
              Fault.Kind.ADD_EMPTY_GROUP,
              Fault.Kind.DRAIN_NODE,
              Fault.Kind.MAINTENANCE,
              Fault.Kind.COORDINATOR_DIES,
              Fault.Kind.TXN_TROUBLE));
      return kinds;
    }

    /**
     * Returns the fault kinds of placement runs, which include the permanent loss of a machine
     * ({@code DEATH}), rebalancing by data size, and a second driver (a competing instance of the
     * cluster's control loop).
     */
    private static Set<Fault.Kind> placementFaults() {
      Set<Fault.Kind> kinds =
          kinds(Fault.Kind.KILL, Fault.Kind.TRANSFER, Fault.Kind.MEMBERS, Fault.Kind.WALL_JUMP);
      kinds.addAll(kinds(Fault.Kind.DEATH, Fault.Kind.BALANCE_BYTES));
      kinds.addAll(
          List.of(Fault.Kind.ADD_EMPTY_GROUP, Fault.Kind.DRAIN_NODE, Fault.Kind.SECOND_DRIVER));
      return kinds;
    }
  }
}
