package dev.flotilla.control.operations;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.text.Sizes;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.kv.v1.RaiseValueLimit;
import java.util.List;

/** Validates and prepares a request to raise the maximum value size. */
final class LimitChanges {
  private LimitChanges() {}

  static PreparedChange raise(ClusterState state, long bytes) {
    if (bytes < 1 || bytes > ValueLimits.MAX_BYTES) {
      throw RefusedChange.invalid(
          "The limit of a value is from 1 to %s.".formatted(Sizes.format(ValueLimits.MAX_BYTES)));
    }
    // The desired limit includes a pending increase, which is still being rolled out to the groups.
    int currentTarget = state.desiredValueLimit();
    if (bytes < currentTarget) {
      throw RefusedChange.conflict(
          ("The limit is %s, and cannot fall. To refuse larger values all the same, set"
                  + " limits.value-bytes in the cluster file.")
              .formatted(Sizes.format(currentTarget)));
    }
    StateChange change = new StateChange(state);
    if (bytes > currentTarget) {
      change
          .requireUnchanged(StateKeys.SETTINGS)
          .put(
              StateKeys.PENDING_VALUE_LIMIT,
              RaiseValueLimit.newBuilder().setMaxValueBytes((int) bytes).build());
    }
    // The change migrates no slots, bytes or replicas.
    return new PreparedChange(
        change, "A value may have " + Sizes.format(bytes) + ".", 0, 0, List.of());
  }
}
