package dev.flotilla.simulation.mutants;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.simulation.Scenario;
import dev.flotilla.simulation.Scenarios;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A scenario builder that starts from a random swarm-testing scenario, reduces it to one group by
 * default, and overrides selected parameters.
 */
final class Sketch {
  private static final long MILLIS = 1_000_000L;
  private static final int FIRST_MILLIS = 1_000;
  private static final int CHAOS_MILLIS = 9_000;

  private final Scenario drawn;
  private final SplittableRandom random;
  private final List<Fault> faults = new ArrayList<>();
  private Scenario.Store store = Scenario.Store.KV;
  private int nodes = 3;
  private int balancers = 1;
  private int spare;
  private int groupCount = 1;
  private RaftOptions raft;
  private NodeOptions.Limits limits;
  private LinkConditions links = LinkConditions.RELIABLE;
  private WorkloadPlan workload;
  private SnapshotExchange.Options snapshots;

  Sketch(long seed) {
    drawn = Scenarios.generate(seed, Scenarios.Profile.SWARM);
    random = new SplittableRandom(seed ^ 0x5eed);
    raft = drawn.cluster().raft();
    leases(raft.leaseReads());
    limits = drawn.cluster().limits();
    workload = drawn.workload();
    snapshots = drawn.cluster().snapshots();
  }

  Sketch nodes(int few, int many) {
    nodes = random.nextBoolean() ? few : many;
    return this;
  }

  /** Adds nodes that initially host no replica. */
  Sketch spare(int count) {
    spare = count;
    return this;
  }

  Sketch groups(int count) {
    groupCount = count;
    return this;
  }

  Sketch balancers(int count) {
    balancers = count;
    return this;
  }

  /** Delays messages, and drops, duplicates or reorders a few percent of them. */
  Sketch links(int spreadMillis) {
    links =
        new LinkConditions(
            100_000, spreadMillis * MILLIS, 10_000, 30_000, 10_000, 10_000, 300 * MILLIS, false);
    return this;
  }

  /** One message in ten takes much longer than an election. */
  Sketch slowLinks() {
    links = new LinkConditions(100_000, 5 * MILLIS, 0, 0, 0, 100_000, 1_500 * MILLIS, false);
    return this;
  }

  Sketch store(Scenario.Store kind) {
    store = kind;
    return this;
  }

  Sketch leases(boolean on) {
    return raft(raft.maxAppendBytes(), raft.maxUncommittedBytes(), on);
  }

  /** Limits the size of appends, so that related entries arrive in separate messages. */
  Sketch append(int bytes) {
    return raft(bytes, 1 << 20, raft.leaseReads());
  }

  private Sketch raft(int appendBytes, long uncommittedBytes, boolean leases) {
    raft =
        new RaftOptions(
            40 * MILLIS,
            200 * MILLIS,
            400 * MILLIS,
            60 * MILLIS,
            appendBytes,
            Math.max(appendBytes, raft.maxInflightBytes()),
            raft.maxInflightAppends(),
            uncommittedBytes,
            raft.maxCachedBytes(),
            400 * MILLIS,
            leases,
            40 * MILLIS,
            raft.quiesce());
    return this;
  }

  Sketch compaction(int entries, int bytes) {
    limits =
        new NodeOptions.Limits(
            limits.maxQueuedBytes(),
            limits.maxQueuedRequests(),
            limits.maxPeerBytes(),
            limits.maxEntryBytes(),
            bytes,
            entries,
            bytes > 1 << 16 ? 1 << 20 : limits.keepBytes(),
            bytes > 1 << 16 ? 8 << 20 : limits.maxWalBytes(),
            limits.defaultTimeoutMillis(),
            limits.diskReserveBytes());
    return this;
  }

  /** Sets how much of the log is retained for slightly lagging followers. */
  Sketch keep(int bytes) {
    limits =
        new NodeOptions.Limits(
            limits.maxQueuedBytes(),
            limits.maxQueuedRequests(),
            limits.maxPeerBytes(),
            limits.maxEntryBytes(),
            limits.compactBytes(),
            limits.compactEntries(),
            bytes,
            limits.maxWalBytes(),
            limits.defaultTimeoutMillis(),
            limits.diskReserveBytes());
    return this;
  }

  Sketch work(int clients, int keys, int thinkMillis, int readPercent, int leasePercent) {
    WorkloadPlan plan = workload;
    workload =
        new WorkloadPlan(
            clients,
            400,
            keys,
            thinkMillis,
            readPercent,
            plan.conditionalWritePercent() / 2,
            plan.ownSequenceNumbersPercent(),
            leasePercent,
            0,
            plan.sessionWindow());
    return this;
  }

  Sketch expiring(int percent) {
    WorkloadPlan plan = workload;
    workload =
        new WorkloadPlan(
            plan.clients(),
            plan.operations(),
            plan.keys(),
            plan.thinkMillis(),
            plan.readPercent(),
            plan.conditionalWritePercent(),
            plan.ownSequenceNumbersPercent(),
            plan.leaseReadPercent(),
            percent,
            plan.sessionWindow());
    return this;
  }

  /** Splits snapshots into many small chunks, so that faults occur during transfers. */
  Sketch snapshotChunks(int bytes) {
    snapshots = new SnapshotExchange.Options(bytes, 1 + random.nextInt(3), 0, 300 * MILLIS);
    return this;
  }

  /**
   * The timing of faults that are {@code gapMillis} apart on average and last from {@code
   * leastMillis} to {@code mostMillis}.
   */
  record Recurrence(int gapMillis, int leastMillis, int mostMillis) {
    static Recurrence every(int gapMillis) {
      return new Recurrence(gapMillis, 0, 0);
    }

    Recurrence lasting(int least, int most) {
      return new Recurrence(gapMillis, least, most);
    }
  }

  Sketch fault(Kind kind, Recurrence timing) {
    int at = FIRST_MILLIS;
    while (true) {
      at += 1 + (int) (-Math.log(1 - random.nextDouble()) * timing.gapMillis());
      if (at >= CHAOS_MILLIS) {
        return this;
      }
      int duration =
          timing.leastMillis() + random.nextInt(timing.mostMillis() - timing.leastMillis() + 1);
      boolean leader = kind == Kind.TRANSFER || kind == Kind.STRAND || random.nextInt(3) > 0;
      faults.add(
          new Fault(
              kind,
              at,
              duration,
              kind == Kind.BALANCER_RESTART || leader ? 0 : 1 + random.nextInt(nodes),
              1,
              amount(kind)));
    }
  }

  private int amount(Kind kind) {
    return switch (kind) {
      case POWER_LOSS, ONE_WAY -> random.nextInt(2);
      case POWER_CUT_INSIDE -> 1 + random.nextInt(30);
      case STRAND -> random.nextInt(balancers);
      case PARTITION -> random.nextInt(1 << (nodes + balancers));
      case WALL_JUMP -> random.nextInt(-20, 20);
      case MEMBERS, BIT_ROT -> random.nextInt(Integer.MAX_VALUE);
      case BALANCER_RESTART -> groupCount > 1 ? 1 : 0;
      default -> 0;
    };
  }

  Scenario scenario() {
    TreeSet<Integer> members = new TreeSet<>();
    for (int node = 1; node <= nodes; node++) {
      members.add(node);
    }
    TreeMap<Integer, SortedSet<Integer>> groups = new TreeMap<>();
    for (int group = 1; group <= groupCount; group++) {
      groups.put(group, members);
    }
    faults.sort(Comparator.comparingInt(Fault::atMillis));
    ClusterPlan cluster =
        new ClusterPlan(
            new Topology(nodes + spare, groups, balancers),
            raft,
            drawn.cluster().wal(),
            limits,
            snapshots,
            drawn.cluster().driftPerMillion(),
            drawn.cluster().maxWakeDelayNanos(),
            drawn.cluster().restartMillis());
    return new Scenario(drawn.seed(), store, cluster, links, workload, faults, CHAOS_MILLIS);
  }
}
