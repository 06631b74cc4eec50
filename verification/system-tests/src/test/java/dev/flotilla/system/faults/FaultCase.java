package dev.flotilla.system.faults;

import java.util.Set;

/** One fault to inject into a cluster. Used once. */
interface FaultCase {

  /** Returns the fault's name in the result table. */
  String name();

  /** Returns the host capabilities that the fault requires. */
  default Set<Need> needs() {
    return Set.of();
  }

  /** Returns whether the fault affects more than the first group. */
  default boolean affectsAllGroups() {
    return false;
  }

  /** Returns the minimum size of the values that clients write. */
  default int valueBytes() {
    return 16;
  }

  /** Sets up the fault before any client starts. */
  default void prepare(FaultedCluster cluster) {}

  /** Injects the fault, and returns once it is in effect. */
  void inject(FaultedCluster cluster);

  /**
   * Verifies, at the end of the fault period, that the fault was in effect.
   *
   * @return a short description of the evidence
   * @throws AssertionError if the fault was not in effect
   */
  String shown(FaultedCluster cluster);

  /** Removes the fault and restarts whatever it stopped. Called even if an earlier step failed. */
  void heal(FaultedCluster cluster);

  /** Cleans up after all clients have stopped. */
  default void leave(FaultedCluster cluster) {}

  /** Makes additional, fault-specific assertions about the run. */
  default void judge(FaultTrial.Course course) {}
}
