package dev.flotilla.raft;

import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.util.Map;

/**
 * @param node this node's id, from 1
 * @param name display name, such as n1
 * @param clusterId nodes and clients of other clusters are refused
 * @param addresses advertised gRPC address (host:port) of each configured node, by id
 * @param applyThreads threads that call the state machines. With more than one, groups are applied
 *     in parallel, so their state machines must share no unguarded state, and one state machine is
 *     called by changing threads, one after the other. A quarter of the threads start as soon as
 *     there is work, and the others when a group has waited for a millisecond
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

  /** One thread calls the state machines of all groups. */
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
   * The address of a node. The configuration wins over the membership, because an operator may have
   * changed the address since.
   *
   * @param advertised the address in the membership, may be empty
   */
  public String addressOf(int otherNode, String advertised) {
    return addresses.getOrDefault(otherNode, advertised);
  }

  /**
   * @param maxQueuedBytes one group's unanswered requests; beyond it they are refused as
   *     OVERLOADED. All groups together may hold twice as much
   * @param maxQueuedRequests the same, as a count
   * @param maxPeerBytes messages from peers waiting for the loop; beyond it they are dropped
   * @param maxEntryBytes commands of one pass share an entry up to this size
   * @param compactBytes a group's log is compacted after growing by this much
   * @param compactEntries the same, in entries
   * @param keepBytes log kept after compaction for slow followers
   * @param maxWalBytes limit of the node's log; beyond it the group holding the oldest segment is
   *     compacted (H53)
   * @param defaultTimeoutMillis for requests without a timeout
   * @param diskReserveBytes a leader refuses commands when the disk has less free space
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
    public static final Limits DEFAULT =
        new Limits(
            64L << 20,
            16_384,
            64L << 20,
            256 << 10,
            16L << 20,
            50_000,
            4L << 20,
            256L << 20,
            5_000,
            64L << 20);
  }
}
