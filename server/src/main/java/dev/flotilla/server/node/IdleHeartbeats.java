package dev.flotilla.server.node;

import dev.flotilla.raft.core.RaftOptions;

/** Decides whether the idle groups that a node leads pause their heartbeats. */
final class IdleHeartbeats {
  /** From this many groups on, heartbeats cost more than any drawback of a pause. */
  private static final int MANY_GROUPS = 8;

  /** With rarer keep-alives, the status could take an idle member for one without contact. */
  private static final long MAX_KEEP_ALIVE_NANOS = 250_000_000L;

  private IdleHeartbeats() {}

  /** A pause also lets the leader's lease run out, so that the next read needs a round. */
  static RaftOptions choose(RaftOptions options, int replicas) {
    boolean harmless = !options.leaseReads() && options.keepAliveNanos() <= MAX_KEEP_ALIVE_NANOS;
    return options.withQuiesce(harmless || replicas >= MANY_GROUPS);
  }
}
