package dev.flotilla.raft.env;

import java.util.random.RandomGenerator;

/** A file or directory of a {@link SimulatedDisk}. */
sealed interface SimulatedNode permits SimulatedFolder, SimulatedInode {
  /**
   * Simulates a power loss, which a random subset of the unsynced changes survives.
   *
   * @param wholeSectors whether a torn sector also loses its previously synced bytes
   */
  void crash(RandomGenerator random, boolean wholeSectors);

  void dropUnsynced();

  SimulatedNode copyDurable();
}
