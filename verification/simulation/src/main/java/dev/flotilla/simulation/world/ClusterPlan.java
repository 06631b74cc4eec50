package dev.flotilla.simulation.world;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.util.Map;
import java.util.TreeMap;

/**
 * The topology and node configuration of a simulated cluster.
 *
 * @param driftPerMillion the maximum drift of a machine's monotonic clock, in either direction
 * @param maxWakeDelayNanos the maximum time that a runnable thread waits for a CPU
 * @param restartMillis the delay before a process that exited is restarted
 * @param applyThreads the number of threads per node that apply entries to state machines
 */
public record ClusterPlan(
    Topology topology,
    RaftOptions raft,
    WalOptions wal,
    NodeOptions.Limits limits,
    SnapshotExchange.Options snapshots,
    int driftPerMillion,
    long maxWakeDelayNanos,
    int restartMillis,
    int applyThreads) {

  /** Creates a plan with one apply thread per node. */
  public ClusterPlan(
      Topology topology,
      RaftOptions raft,
      WalOptions wal,
      NodeOptions.Limits limits,
      SnapshotExchange.Options snapshots,
      int driftPerMillion,
      long maxWakeDelayNanos,
      int restartMillis) {
    this(
        topology,
        raft,
        wal,
        limits,
        snapshots,
        driftPerMillion,
        maxWakeDelayNanos,
        restartMillis,
        1);
  }

  public ClusterPlan withApplyThreads(int threads) {
    return new ClusterPlan(
        topology,
        raft,
        wal,
        limits,
        snapshots,
        driftPerMillion,
        maxWakeDelayNanos,
        restartMillis,
        threads);
  }

  NodeOptions nodeOptions(int node) {
    Map<Integer, String> addresses = new TreeMap<>();
    for (int id = 1; id <= topology.nodes(); id++) {
      addresses.put(id, Topology.address(id));
    }
    return new NodeOptions(
        node, "n" + node, World.CLUSTER, addresses, raft, wal, snapshots, limits, applyThreads);
  }
}
