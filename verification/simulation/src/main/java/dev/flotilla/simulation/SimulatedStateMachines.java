package dev.flotilla.simulation;

import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.CacheShare;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.ReadPool;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.kv.state.SweepMode;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.redis.RedisWorkload;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.DeterministicRandom;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.HostReplicas;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.util.concurrent.Executor;

/**
 * Opens the production state machines of a simulation run on an in-memory storage engine: the
 * sharded {@code KV} store or the etcd-compatible {@code MVCC} store. Each random choice draws from
 * a separate stream, identified by an arbitrary number. The session window is the number of
 * responses kept per client to deduplicate retries.
 */
final class SimulatedStateMachines implements World.StateMachineFactory {
  private static final long HOUR_MILLIS = 3_600_000L;

  /**
   * The smallest write-back cache size, at which records are often evicted and read from the engine
   * again.
   */
  private static final int MIN_CACHE_BYTES = 8 << 10;

  /**
   * The settings of the metadata group. Few revisions are retained, so that processes that watch
   * the cluster metadata often have to reload it.
   */
  private static final MvccSettings META_SETTINGS =
      new MvccSettings(
          HostReplicas.MAX_META_COMMAND_BYTES,
          /* maxOperations= */ 128,
          /* maxChanges= */ 1_000,
          /* maxResultBytes= */ 1 << 20,
          /* minLeaseSeconds= */ 1,
          /* cleanupBatchSize= */ 100,
          /* sessionWindow= */ 64,
          HOUR_MILLIS,
          7 * 24 * HOUR_MILLIS,
          /* keepRevisions= */ 8);

  private final Scenario scenario;
  private final DeterministicRandom random;
  private int openCount;

  SimulatedStateMachines(Scenario scenario) {
    this.scenario = scenario;
    this.random = new DeterministicRandom(scenario.seed());
  }

  @Override
  public StateMachine open(Host host, int group, String directory) {
    if (scenario.store() == Scenario.Store.MVCC || host.world().isMvccGroup(group)) {
      return new MvccStateMachine(
          engine(host, directory, MvccStateMachine.SCANNED_PREFIX),
          group == Topology.METADATA_GROUP ? META_SETTINGS : mvccSettings(scenario.workload()),
          scenario.store() == Scenario.Store.MVCC && sweepMode() == SweepMode.PACED);
    }
    KvEngine engine = engine(host, directory, KvStateMachine.SCANNED_PREFIX);
    if (scenario.features().contains(Scenario.Feature.REDIS_KEY_COUNTS)
        && DeterministicRandom.below(random.longAt(82, openCount++), 2) == 0) {
      dropCounters(engine);
    }
    // MAX_VALUE requests the largest allowed change history for watches.
    return new KvStateMachine(
        engine, kvOptions(group), Integer.MAX_VALUE, invalidationLogCapacity());
  }

  /**
   * Simulates an upgrade by rewriting the state's header record in the format of release 0.5, which
   * lacks the key count of each Redis database.
   */
  private static void dropCounters(KvEngine engine) {
    ReplicatedState legacyState =
        new ReplicatedState(engine) {
          @Override
          protected byte[] groupMetadataRecord() {
            return new byte[0];
          }
        };
    legacyState.load();
    if (legacyState.keys() > 0) {
      legacyState.commit(legacyState.applied());
    }
  }

  /**
   * Returns the capacity of a replica's log of changed keys, from which balancers invalidate their
   * read caches. Runs with caches use a small log, so that a paused balancer can fall behind its
   * start.
   */
  private int invalidationLogCapacity() {
    if (!scenario.features().contains(Scenario.Feature.CACHES)) {
      return 1 << 16;
    }
    return 8 << (2 * DeterministicRandom.below(random.longAt(81, 0), 3));
  }

  /**
   * Opens an engine behind a write-back cache. Stored keys whose first two bytes, read as a number,
   * are at least {@code scannedPrefix} need fast range scans.
   */
  private KvEngine engine(Host host, String directory, int scannedPrefix) {
    KvEngine store =
        new FaultyEngine(
            host.diskFaults(), () -> new InMemoryEngine(host.disk(), directory, memtableBytes()));
    return scenario.features().contains(Scenario.Feature.WORK_COSTS)
        ? new WorkCosts(host, /* recordNanos= */ 10_000, /* diskReadNanos= */ 500_000)
            .engine(store, flushExecutor(), cacheBytes(), scannedPrefix)
        : new WriteBackEngine(store, flushExecutor(), ReadPool.NONE, cacheShare(), scannedPrefix);
  }

  /** Returns a share that is fixed, or alternates between two sizes after some use. */
  private CacheShare cacheShare() {
    if (!scenario.features().contains(Scenario.Feature.RESIZED_CACHES)) {
      return this::cacheBytes;
    }
    return new CacheShare() {
      private long lookups;
      private boolean isLending;

      @Override
      public int takeBytes() {
        lookups = 0;
        isLending = !isLending;
        return isLending ? MIN_CACHE_BYTES : 4 * cacheBytes();
      }

      @Override
      public boolean isResizeDue() {
        return lookups > 500;
      }

      @Override
      public void recordUse(long count) {
        lookups += count;
      }
    };
  }

  /**
   * Returns MVCC settings with a small cleanup batch size, so that most cleanups, such as deleting
   * the keys of expired leases, need several batches.
   */
  private static MvccSettings mvccSettings(WorkloadPlan plan) {
    return new MvccSettings(
        /* maxCommandBytes= */ 4 << 10,
        /* maxOperations= */ 128,
        /* maxChanges= */ 1_000,
        /* maxResultBytes= */ 64 << 10,
        /* minLeaseSeconds= */ 1,
        1 + plan.keys() / 3,
        plan.sessionWindow(),
        HOUR_MILLIS,
        7 * 24 * HOUR_MILLIS,
        10L * plan.keys());
  }

  /**
   * Returns a small memtable size, so that the state machine also has to flush while the disk is
   * full.
   */
  private long memtableBytes() {
    // Each flush writes the whole store, and large Redis commands write many B+tree pages.
    long minBytes =
        scenario.features().contains(Scenario.Feature.LARGE_TRANSACTIONS) ? 8 << 10 : 256;
    return minBytes << DeterministicRandom.below(random.longAt(78, 0), 6);
  }

  /**
   * Returns a random write-back cache size, ranging from less than a typical batch to a size that
   * is rarely filled.
   */
  private int cacheBytes() {
    return MIN_CACHE_BYTES << DeterministicRandom.below(random.longAt(80, 0), 5);
  }

  /**
   * Returns an executor that, depending on the seed, runs background flushes immediately or never.
   * In the latter case the state machine flushes only when it must.
   */
  private Executor flushExecutor() {
    return DeterministicRandom.below(random.longAt(79, 0), 2) == 0 ? Runnable::run : task -> {};
  }

  private KvOptions kvOptions(int group) {
    // The 1 is the version of the initial slot table.
    return new KvOptions(
        1,
        scenario.cluster().topology().slots().ranges(group).stream()
            .map(range -> new SlotRange(range.from(), range.to()))
            .toList(),
        kvSettings(),
        sweepMode());
  }

  /** Chooses among all modes, because old logs are still replayed in the earlier ones. */
  private SweepMode sweepMode() {
    if (DeterministicRandom.below(random.longAt(83, 0), 2) != 0) {
      return SweepMode.IN_EVERY_ENTRY;
    }
    return DeterministicRandom.below(random.longAt(84, 0), 2) == 0
        ? SweepMode.PACED
        : SweepMode.BACKGROUND;
  }

  KvSettings kvSettings() {
    boolean redis = scenario.features().contains(Scenario.Feature.REDIS);
    boolean hasPagedStrings = scenario.features().contains(Scenario.Feature.PAGED_STRINGS);
    // The limits on key and value bytes, the session window, how long responses are kept, and how
    // long after that a late retry is still recognized.
    return new KvSettings(
        256,
        redis ? RedisWorkload.maxValueBytes(hasPagedStrings) : 4 << 10,
        scenario.workload().sessionWindow(),
        HOUR_MILLIS,
        7 * 24 * HOUR_MILLIS);
  }
}
