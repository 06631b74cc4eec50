package dev.flotilla.simulation;

import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.DeterministicRandom;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import dev.flotilla.simulation.world.WorldSettings;
import dev.flotilla.slot.SlotRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/** Configures a scenario's nodes: the real state machines on an in-memory storage engine. */
final class ScenarioSettings implements WorldSettings {
  private static final long NANOS_PER_MILLI = 1_000_000L;

  private static final int MAX_COMMAND_BYTES = 4 << 10;
  private static final long HOUR_MILLIS = 3_600_000L;

  /** Small, so that records are often evicted and read from the engine again. */
  private static final int MIN_CACHE_BYTES = 8 << 10;

  private final Scenario scenario;
  private final Map<Integer, String> addresses = new TreeMap<>();
  private final Map<Integer, KvOptions> options = new TreeMap<>();
  private final DeterministicRandom random;

  ScenarioSettings(Scenario scenario) {
    this.scenario = scenario;
    this.random = new DeterministicRandom(scenario.seed());
    for (int node = 1; node <= scenario.topology().nodes(); node++) {
      addresses.put(node, Topology.address(node));
    }
  }

  @Override
  public NodeOptions nodeOptions(int node) {
    return new NodeOptions(
        node,
        "n" + node,
        World.CLUSTER,
        addresses,
        scenario.raft(),
        scenario.wal(),
        scenario.snapshots(),
        scenario.limits());
  }

  @Override
  public List<ReplicaSpec> replicas(Host host) {
    List<ReplicaSpec> specs = new ArrayList<>();
    for (int group : host.groups()) {
      specs.add(
          new ReplicaSpec(
              group,
              "g" + group,
              initialMembers(host.id(), group),
              !host.hasLostDisk(),
              MAX_COMMAND_BYTES,
              directory -> host.instrument(group, machine(host, group, directory))));
    }
    return specs;
  }

  private StateMachine machine(Host host, int group, String directory) {
    return switch (scenario.store()) {
      case KV ->
          new KvStateMachine(
              engine(host, directory, KvStateMachine.SCANNED_PREFIX),
              options.computeIfAbsent(group, this::kvOptions));
      case MVCC ->
          new MvccStateMachine(
              engine(host, directory, MvccStateMachine.SCANNED_PREFIX),
              mvccSettings(scenario.workload()));
    };
  }

  private KvEngine engine(Host host, String directory, int scannedPrefix) {
    return new WriteBackEngine(
        new InMemoryEngine(host.disk(), directory, memtableBytes()),
        flushExecutor(),
        cacheBytes(),
        scannedPrefix);
  }

  /** Uses a small cleanup step, so that most cleanups need several steps. */
  private static MvccSettings mvccSettings(WorkloadPlan plan) {
    return new MvccSettings(
        4 << 10,
        128,
        1_000,
        64 << 10,
        1,
        1 + plan.keys() / 3,
        plan.sessionWindow(),
        HOUR_MILLIS,
        7 * 24 * HOUR_MILLIS,
        10L * plan.keys());
  }

  /** Small, so that the state machine also has to flush while the disk is full. */
  private long memtableBytes() {
    return 256L << DeterministicRandom.below(random.roll(78, 0), 6);
  }

  /** A random write-back cache size, from smaller than a typical batch to rarely full. */
  private int cacheBytes() {
    return MIN_CACHE_BYTES << DeterministicRandom.below(random.roll(80, 0), 5);
  }

  /**
   * Runs background flushes immediately, or not at all, so that the state machine flushes only when
   * it must.
   */
  private Executor flushExecutor() {
    return DeterministicRandom.below(random.roll(79, 0), 2) == 0 ? Runnable::run : later -> {};
  }

  /** The initial members. Empty for a node that joins later. */
  private Membership initialMembers(int node, int group) {
    SortedSet<Integer> first = scenario.topology().members(group);
    return first.contains(node) ? Membership.ofVoters(first) : Membership.EMPTY;
  }

  private KvOptions kvOptions(int group) {
    return new KvOptions(
        1,
        scenario.topology().slots().ranges(group).stream()
            .map(range -> new SlotRange(range.from(), range.to()))
            .toList(),
        new KvSettings(
            256, 4 << 10, scenario.workload().sessionWindow(), HOUR_MILLIS, 7 * 24 * HOUR_MILLIS));
  }

  @Override
  public long restartNanos() {
    return scenario.restartMillis() * NANOS_PER_MILLI;
  }

  @Override
  public long driftPerMillion(int node) {
    int maxDrift = scenario.driftPerMillion();
    return maxDrift == 0
        ? 0
        : DeterministicRandom.below(random.roll(77, node), 2L * maxDrift + 1) - maxDrift;
  }

  @Override
  public long maxWakeDelayNanos() {
    return scenario.maxWakeDelayNanos();
  }
}
