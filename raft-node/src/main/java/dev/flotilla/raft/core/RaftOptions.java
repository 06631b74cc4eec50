package dev.flotilla.raft.core;

/**
 * The Raft timeouts and limits of one group. Times are in nanoseconds of the monotonic clock.
 *
 * @param heartbeatNanos interval between a leader's heartbeats
 * @param electionTimeoutMinNanos lower end of the random election timeout; also how long a follower
 *     refuses to vote for others after it heard from a leader (Raft thesis §4.2.3, 9.6)
 * @param electionTimeoutMaxNanos upper end of the random election timeout
 * @param leaderLostElectionNanos upper end of the random timeout once the connection to the leader
 *     broke: this only shortens the wait, safety never depends on it
 * @param maxAppendBytes limit for the entries in one AppendEntries
 * @param maxInflightBytes limit for unacknowledged entries sent to one follower
 * @param maxInflightAppends limit for unacknowledged AppendEntries sent to one follower
 * @param maxUncommittedBytes a leader refuses proposals beyond this many uncommitted bytes (hazard
 *     H52 in docs/internals/hazards.md)
 * @param maxCachedBytes limit for the log's tail kept in memory
 * @param transferTimeoutNanos a leadership transfer that takes longer fails (hazard H51)
 * @param leaseReads whether lease reads may be answered without a quorum round
 * @param leaseMarginNanos the amount by which a lease is shorter than the minimum election timeout
 * @param quiesce whether a leader pauses its heartbeats while its group is idle
 */
public record RaftOptions(
    long heartbeatNanos,
    long electionTimeoutMinNanos,
    long electionTimeoutMaxNanos,
    long leaderLostElectionNanos,
    int maxAppendBytes,
    int maxInflightBytes,
    int maxInflightAppends,
    long maxUncommittedBytes,
    long maxCachedBytes,
    long transferTimeoutNanos,
    boolean leaseReads,
    long leaseMarginNanos,
    boolean quiesce) {

  private static final long MILLIS = 1_000_000L;

  /**
   * The defaults: a heartbeat every 50 ms, and elections after 500 to 1,000 ms, or within 150 ms of
   * a broken connection. Appends have up to 1 MiB, with 8 MiB or 256 appends in flight, 32 MiB
   * uncommitted and 8 MiB cached. A leadership transfer may take a second. Lease reads (with a
   * margin of 100 ms) and quiescence are off.
   */
  public static final RaftOptions DEFAULT =
      new RaftOptions(
          50 * MILLIS,
          500 * MILLIS,
          1_000 * MILLIS,
          150 * MILLIS,
          /* maxAppendBytes= */ 1 << 20,
          /* maxInflightBytes= */ 8 << 20,
          /* maxInflightAppends= */ 256,
          /* maxUncommittedBytes= */ 32L << 20,
          /* maxCachedBytes= */ 8L << 20,
          1_000 * MILLIS,
          /* leaseReads= */ false,
          100 * MILLIS,
          /* quiesce= */ false);

  public RaftOptions {
    if (heartbeatNanos <= 0
        || electionTimeoutMinNanos < 2 * heartbeatNanos
        || electionTimeoutMaxNanos <= electionTimeoutMinNanos) {
      throw new IllegalArgumentException(
          "election timeout must be at least two heartbeats and its maximum above its minimum");
    }
    if (maxAppendBytes <= 0 || maxInflightBytes < maxAppendBytes || maxInflightAppends < 1) {
      throw new IllegalArgumentException("append and in-flight limits must be positive and nested");
    }
  }

  public RaftOptions withQuiesce(boolean enabled) {
    return new RaftOptions(
        heartbeatNanos,
        electionTimeoutMinNanos,
        electionTimeoutMaxNanos,
        leaderLostElectionNanos,
        maxAppendBytes,
        maxInflightBytes,
        maxInflightAppends,
        maxUncommittedBytes,
        maxCachedBytes,
        transferTimeoutNanos,
        leaseReads,
        leaseMarginNanos,
        enabled);
  }

  /** Returns the interval of the nodes' keep-alives, which replace idle groups' heartbeats. */
  public long keepAliveNanos() {
    return Math.max(heartbeatNanos, electionTimeoutMinNanos / 3);
  }
}
