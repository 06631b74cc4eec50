package dev.flotilla.raft.env;

import java.util.random.RandomGenerator;

/** A file or folder of a simulated disk. */
sealed interface SimulatedNode permits SimulatedFolder, SimulatedInode {
  /** Cuts the power. A random subset of the unsynced changes survives. */
  void crash(RandomGenerator random, boolean wholeSectors);

  void dropUnsynced();

  SimulatedNode copyDurable();
}
