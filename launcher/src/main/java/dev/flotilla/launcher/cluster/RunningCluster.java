package dev.flotilla.launcher.cluster;

import java.time.Duration;

/** A cluster that this process started, in its own JVM or as child processes. */
public sealed interface RunningCluster permits JvmCluster, ProcessCluster {
  /** The balancer's name, in the same namespace as node names. */
  String BALANCER = "balancer";

  /** The process id of a node or of the {@link #BALANCER}; 0 while it is down. */
  long pidOf(String name);

  /**
   * Stops the balancer, then the nodes of each group one after the other, so that each can transfer
   * its leaderships to a running node.
   *
   * @return whether everything stopped cleanly within the budget
   */
  boolean stop(Duration budget);
}
