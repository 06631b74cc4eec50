package dev.flotilla.control.operations;

import dev.flotilla.control.state.ClusterState;
import org.jspecify.annotations.Nullable;

/**
 * The limit of a value after a change, or without one. The API serves this record as it is.
 *
 * @param summary of the change that was asked for, in one sentence; empty when there was none
 * @param changed whether that change was stored; false for a dry run, and when it was so already
 * @param valueBytes the limit that every group has
 * @param wantedValueBytes higher than that while the groups are being raised
 * @param fileValueBytes {@code limits.value-bytes} of the balancer that answers; null = not set
 */
public record LimitsReport(
    String summary,
    boolean dryRun,
    boolean changed,
    int valueBytes,
    int wantedValueBytes,
    @Nullable Integer fileValueBytes) {

  static LimitsReport of(ClusterState state, String summary, boolean dryRun, boolean changed) {
    int wanted = state.wantedValueLimit();
    return new LimitsReport(summary, dryRun, changed, state.valueLimit(), wanted, null);
  }

  public LimitsReport withFile(int bytes) {
    return new LimitsReport(summary, dryRun, changed, valueBytes, wantedValueBytes, bytes);
  }
}
