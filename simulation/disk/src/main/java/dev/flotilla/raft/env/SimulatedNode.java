package dev.flotilla.raft.env;

import java.util.random.RandomGenerator;

/** A file or folder of a simulated disk. */
sealed interface SimulatedNode permits SimulatedFolder, SimulatedInode {
  /** Cuts the power. Chance decides which unsynced changes survive. */
  void crash(RandomGenerator random, boolean wholeSectors);

  void dropUnsynced();

  SimulatedNode copyDurable();

  /** Marks all files as linked. Returns their total size. */
  long linkAll();

  /** Evicts clean bytes from the cache: they are read from the platter again. */
  void evict();
}
