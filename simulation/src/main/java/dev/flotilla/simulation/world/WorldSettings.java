package dev.flotilla.simulation.world;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.ReplicaSpec;
import java.util.List;

/** The configuration of the nodes in a run. */
public interface WorldSettings {
  NodeOptions nodeOptions(int node);

  /** The groups that a node hosts. Their state machines pass through {@link Host#watch}. */
  List<ReplicaSpec> replicas(Host host);

  /** The delay before a process that exited is restarted. */
  long restartNanos();

  /** The drift of a machine's monotonic clock, in parts per million. */
  long driftPerMillion(int node);

  /** Maximum time that a thread with work waits for a processor. */
  long maxWakeDelayNanos();
}
