package dev.flotilla.raft;

import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.RandomStreams;
import dev.flotilla.raft.env.Transport;

/** The clock, disk, network, randomness and memory of one node. */
public record NodeEnvironment(
    Clock clock, Disk disk, Transport transport, RandomStreams random, NodeMemory memory) {
  /** Creates an environment in which only the node's options limit its memory. */
  public NodeEnvironment(Clock clock, Disk disk, Transport transport, RandomStreams random) {
    this(clock, disk, transport, random, NodeMemory.unlimited());
  }
}
