package dev.flotilla.simulation;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Topology;
import java.util.List;

/**
 * Everything that is decided before a run begins. Equal scenarios give equal runs. A scenario with
 * fewer faults or clients is valid too, which allows shrinking.
 *
 * @param seed the source of all randomness in the run
 * @param store the state machine type of all groups
 * @param chaosMillis when all faults end; injection starts at one second
 * @param driftPerMillion maximum drift of a machine's monotonic clock, in either direction
 * @param maxWakeDelayNanos maximum time that a thread with work waits for a processor
 * @param restartMillis delay before a process that exited is restarted
 */
public record Scenario(
    long seed,
    Store store,
    Topology topology,
    RaftOptions raft,
    WalOptions wal,
    NodeOptions.Limits limits,
    SnapshotExchange.Options snapshots,
    LinkConditions links,
    WorkloadPlan workload,
    List<Fault> faults,
    int chaosMillis,
    int driftPerMillion,
    long maxWakeDelayNanos,
    int restartMillis) {

  /** The state machines that a group may have. */
  public enum Store {
    KV,
    MVCC
  }

  public Scenario {
    faults = List.copyOf(faults);
  }

  Scenario withFaults(List<Fault> others) {
    return with(links, workload, others);
  }

  Scenario withWorkload(WorkloadPlan other) {
    return with(links, other, faults);
  }

  Scenario withLinks(LinkConditions other) {
    return with(other, workload, faults);
  }

  private Scenario with(
      LinkConditions otherLinks, WorkloadPlan otherWorkload, List<Fault> otherFaults) {
    return new Scenario(
        seed,
        store,
        topology,
        raft,
        wal,
        limits,
        snapshots,
        otherLinks,
        otherWorkload,
        otherFaults,
        chaosMillis,
        driftPerMillion,
        maxWakeDelayNanos,
        restartMillis);
  }
}
