package dev.flotilla.server.node;

import dev.flotilla.raft.core.RaftOptions;

/**
 * Decides whether to enable quiescence, in which the idle groups that a node leads stop sending
 * heartbeats, and the node sends each peer one less frequent keep-alive instead.
 */
final class QuiescencePolicy {
  /** The number of groups at which the cost of heartbeats outweighs any drawback of quiescence. */
  private static final int MANY_GROUPS = 8;

  /**
   * The longest keep-alive interval at which status reports, which judge a member by the time since
   * its last message, cannot mistake an idle member for an unreachable one.
   */
  private static final long MAX_KEEP_ALIVE_NANOS = 250_000_000L;

  private QuiescencePolicy() {}

  /**
   * Returns the options with quiescence enabled if it is harmless or the node has many replicas. It
   * harms lease reads: the lease expires, so the next read needs a round of heartbeats.
   */
  static RaftOptions apply(RaftOptions options, int replicas) {
    boolean harmless = !options.leaseReads() && options.keepAliveNanos() <= MAX_KEEP_ALIVE_NANOS;
    return options.withQuiesce(harmless || replicas >= MANY_GROUPS);
  }
}
