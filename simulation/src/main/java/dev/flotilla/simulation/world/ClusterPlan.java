package dev.flotilla.simulation.world;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.util.Map;
import java.util.TreeMap;

/**
 * The cluster of a run, and the configuration of its nodes.
 *
 * @param driftPerMillion maximum drift of a machine's monotonic clock, in either direction
 * @param maxWakeDelayNanos maximum time that a thread with work waits for a processor
 * @param restartMillis delay before a process that exited is restarted
 * @param applyThreads of each node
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

  /** Each node has one thread for its state machines. */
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
