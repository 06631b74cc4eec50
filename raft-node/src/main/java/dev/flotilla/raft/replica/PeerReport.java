package dev.flotilla.raft.replica;

import dev.flotilla.proto.raft.v1.MessageBatch;

/**
 * The sender's status in every batch of messages; see {@link MessageBatch}.
 *
 * @param wallMillis 0 when unknown
 */
public record PeerReport(long wallMillis, boolean diskLow, boolean keepAlive, int uptimeMillis) {
  public static final PeerReport NONE = new PeerReport(0, false, false, 0);

  /** Approximate JIT warm-up time under load. */
  static final int MAX_UPTIME_MILLIS = 60_000;

  public static PeerReport of(MessageBatch batch) {
    return new PeerReport(
        batch.getWallMillis(),
        batch.getDiskLow(),
        batch.getKeepAlive(),
        Math.clamp(batch.getUptimeMillis(), 0, MAX_UPTIME_MILLIS));
  }

  /**
   * Whether this node has run much longer than one with that uptime, and so makes a faster leader.
   */
  boolean isWarmerThan(int otherUptimeMillis) {
    return uptimeMillis > 2 * otherUptimeMillis;
  }
}
