package dev.flotilla.control.driver;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.RaiseValueLimit;
import dev.flotilla.proto.kv.v1.Status;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Executes a request to raise the maximum value size. The limit is raised first in every group that
 * owns slots (kind {@code KV}), and only then in the cluster settings, which balancers watch and
 * new groups start from. A balancer therefore never admits a value that some group would reject.
 * All methods and callbacks must run on the same serial executor.
 */
final class LimitRaiser {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final GroupCalls calls;

  /** The limit that each group has confirmed, by group id. */
  private final Map<Integer, Integer> confirmedLimits = new HashMap<>();

  private final Set<Integer> inFlight = new HashSet<>();

  LimitRaiser(GroupCalls calls) {
    this.calls = calls;
  }

  /**
   * Sends the new limit to the groups that have not confirmed it. Once all have, returns the change
   * that updates the cluster settings.
   */
  Optional<StateChange> next(ClusterState state) {
    RaiseValueLimit request = state.pendingValueLimit().orElse(null);
    if (request == null) {
      return Optional.empty();
    }
    int bytes = request.getMaxValueBytes();
    List<Integer> pendingGroups =
        state.groups().values().stream()
            .filter(group -> group.getKind() == GroupKind.GROUP_KIND_KV)
            .map(GroupLayout::getId)
            .filter(group -> confirmedLimits.getOrDefault(group, 0) < bytes)
            .toList();
    pendingGroups.forEach(group -> send(group, request));
    if (!pendingGroups.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new StateChange(state)
            // a group added meanwhile would lack the new limit
            .requireNoWrites(StateKeys.GROUP_SPECS)
            .put(state.settings().toBuilder().setMaxValueBytes(bytes).build())
            .delete(StateKeys.PENDING_VALUE_LIMIT));
  }

  /** Sends the request unless one is in flight. A later {@link #next} retries a failure. */
  private void send(int group, RaiseValueLimit request) {
    if (inFlight.add(group)) {
      ByteString command = Command.newBuilder().setRaiseValueLimit(request).build().toByteString();
      var _ =
          calls
              .command(group, command, TIMEOUT_NANOS)
              .whenComplete((result, failure) -> {
                inFlight.remove(group);
                if (failure == null && isSuccess(result)) {
                  confirmedLimits.put(group, request.getMaxValueBytes());
                }
              });
    }
  }

  private static boolean isSuccess(ByteString result) {
    try {
      return CommandResult.parseFrom(result).getStatus() == Status.STATUS_OK;
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
  }
}
