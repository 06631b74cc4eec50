package dev.flotilla.control.operations;

import dev.flotilla.control.state.ClusterState;
import org.jspecify.annotations.Nullable;

/**
 * The response to reading or changing the maximum value size. The HTTP API serializes this record
 * directly.
 *
 * @param summary a one-sentence description of the requested change, or empty if none was requested
 * @param changed whether the change was stored; false for a dry run, or if nothing needed to change
 * @param valueBytes the limit that is in effect in every group
 * @param wantedValueBytes the requested limit, which is higher while an increase is being rolled
 *     out to the groups
 * @param fileValueBytes the setting {@code limits.value-bytes} in the responding balancer's
 *     configuration file, or null if unset
 */
public record LimitsReport(
    String summary,
    boolean dryRun,
    boolean changed,
    int valueBytes,
    int wantedValueBytes,
    @Nullable Integer fileValueBytes) {

  static LimitsReport of(ClusterState state, String summary, boolean dryRun, boolean changed) {
    int wanted = state.desiredValueLimit();
    return new LimitsReport(summary, dryRun, changed, state.valueLimit(), wanted, null);
  }

  public LimitsReport withFileValueBytes(int bytes) {
    return new LimitsReport(summary, dryRun, changed, valueBytes, wantedValueBytes, bytes);
  }
}
