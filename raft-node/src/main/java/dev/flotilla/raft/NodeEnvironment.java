package dev.flotilla.raft;

import dev.flotilla.common.level.Levels;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.RandomStreams;
import dev.flotilla.raft.env.Transport;
import java.util.function.IntSupplier;

/** The clock, disk, network, randomness, memory and feature level of one node. */
public record NodeEnvironment(
    Clock clock,
    Disk disk,
    Transport transport,
    RandomStreams random,
    NodeMemory memory,
    IntSupplier level) {
  /** Creates an environment at the newest feature level. */
  public NodeEnvironment(
      Clock clock, Disk disk, Transport transport, RandomStreams random, NodeMemory memory) {
    this(clock, disk, transport, random, memory, () -> Levels.NEWEST);
  }

  /** Creates an environment in which only the node's options limit its memory. */
  public NodeEnvironment(Clock clock, Disk disk, Transport transport, RandomStreams random) {
    this(clock, disk, transport, random, NodeMemory.unlimited());
  }
}
