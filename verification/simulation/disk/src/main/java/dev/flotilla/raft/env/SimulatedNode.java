package dev.flotilla.raft.env;

import java.util.random.RandomGenerator;

/** A file or directory of a {@link SimulatedDisk}. */
sealed interface SimulatedNode permits SimulatedDirectory, SimulatedInode {
  /**
   * Simulates a power loss, which a random subset of the unsynced changes survives.
   *
   * @param tearWholeSectors whether a torn sector also loses its previously synced bytes
   */
  void crash(RandomGenerator random, boolean tearWholeSectors);

  void dropUnsynced();

  SimulatedNode copyDurable();
}
