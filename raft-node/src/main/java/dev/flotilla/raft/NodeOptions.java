package dev.flotilla.raft;

import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.util.Map;

/**
 * The configuration of a Raft node.
 *
 * @param node this node's id, which is at least 1
 * @param name a display name, such as n1
 * @param clusterId the cluster's id. Nodes and clients of other clusters are rejected
 * @param addresses the advertised gRPC address (host:port) of each configured node, by id
 * @param applyThreads the number of threads that call the state machines. With more than one,
 *     groups are applied in parallel, so their state machines must share no unsynchronized state,
 *     and a state machine is called from different threads, although never concurrently. A quarter
 *     of the threads start as soon as there is work, and the others once a group has waited for a
 *     millisecond
 */
public record NodeOptions(
    int node,
    String name,
    String clusterId,
    Map<Integer, String> addresses,
    RaftOptions raft,
    WalOptions wal,
    SnapshotExchange.Options snapshots,
    Limits limits,
    int applyThreads) {

  public NodeOptions {
    if (applyThreads < 1) {
      throw new IllegalArgumentException("applyThreads must be at least 1: " + applyThreads);
    }
  }

  /** Creates options with a single thread for the state machines of all groups. */
  public NodeOptions(
      int node,
      String name,
      String clusterId,
      Map<Integer, String> addresses,
      RaftOptions raft,
      WalOptions wal,
      SnapshotExchange.Options snapshots,
      Limits limits) {
    this(node, name, clusterId, addresses, raft, wal, snapshots, limits, 1);
  }

  /**
   * Returns the address of a node. The configured address takes precedence over the one in the
   * membership, because an operator may have changed it since.
   *
   * @param advertised the address in the membership, which may be empty
   */
  public String addressOf(int otherNode, String advertised) {
    return addresses.getOrDefault(otherNode, advertised);
  }

  /**
   * The resource limits of a node.
   *
   * @param maxQueuedBytes the maximum size of one group's pending requests, beyond which requests
   *     are rejected as OVERLOADED. All groups together may use twice as much
   * @param maxQueuedRequests the corresponding limit on the number of requests
   * @param maxPeerBytes the maximum size of the peer messages that wait for the event loop, beyond
   *     which messages are dropped
   * @param maxEntryBytes the size up to which the commands of one event-loop iteration are batched
   *     into one log entry
   * @param compactBytes the growth in bytes after which a group's log is compacted
   * @param compactEntries the growth in entries after which a group's log is compacted
   * @param keepBytes the amount of log that compaction retains for slow followers
   * @param maxWalBytes the size limit of the node's shared log. Beyond it, the group that pins the
   *     oldest segment is compacted, so that an idle group cannot keep the log from shrinking
   * @param defaultTimeoutMillis the timeout of requests that specify none
   * @param diskReserveBytes the free disk space below which a leader rejects commands
   */
  public record Limits(
      long maxQueuedBytes,
      int maxQueuedRequests,
      long maxPeerBytes,
      int maxEntryBytes,
      long compactBytes,
      long compactEntries,
      long keepBytes,
      long maxWalBytes,
      int defaultTimeoutMillis,
      long diskReserveBytes) {
    /** The default limits. */
    public static final Limits DEFAULT =
        new Limits(
            /* maxQueuedBytes= */ 64L << 20,
            /* maxQueuedRequests= */ 16_384,
            /* maxPeerBytes= */ 64L << 20,
            /* maxEntryBytes= */ 256 << 10,
            /* compactBytes= */ 16L << 20,
            /* compactEntries= */ 50_000,
            /* keepBytes= */ 4L << 20,
            /* maxWalBytes= */ 256L << 20,
            /* defaultTimeoutMillis= */ 5_000,
            /* diskReserveBytes= */ 64L << 20);
  }
}
