package dev.flotilla.raft.replica;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.proto.raft.v1.MessageBatch;
import java.util.List;

/**
 * The status of the sending node, which is piggybacked on every {@link MessageBatch}.
 *
 * @param wallMillis the sender's wall-clock time, or 0 if unknown
 * @param keepAlive whether the batch is a keep-alive, which replaces idle groups' heartbeats
 * @param backgroundShare the share of the time that the sender has for background work
 * @param laggingGroups the groups in which the sender {@linkplain Backpressure lags}
 */
public record PeerReport(
    long wallMillis,
    boolean diskLow,
    boolean keepAlive,
    int uptimeMillis,
    double backgroundShare,
    List<Integer> laggingGroups) {
  public static final PeerReport NONE =
      new PeerReport(
          /* wallMillis= */ 0,
          /* diskLow= */ false,
          /* keepAlive= */ false,
          /* uptimeMillis= */ 0,
          /* backgroundShare= */ 1,
          List.of());

  /** The cap on the reported uptime, which approximates the JIT warm-up time under load. */
  static final int MAX_UPTIME_MILLIS = 60_000;

  public static PeerReport of(MessageBatch batch) {
    return new PeerReport(
        batch.getWallMillis(),
        batch.getDiskLow(),
        batch.getKeepAlive(),
        Math.clamp(batch.getUptimeMillis(), 0, MAX_UPTIME_MILLIS),
        NodeBudget.shareOf(batch.getBackgroundPercent()),
        batch.getLaggingGroupsList());
  }

  /**
   * Returns whether the sender has run much longer than the given uptime, so that its warmed-up JVM
   * would make it a faster leader.
   */
  boolean isWarmerThan(int otherUptimeMillis) {
    return uptimeMillis > 2 * otherUptimeMillis;
  }
}
