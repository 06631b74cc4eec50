package dev.flotilla.client.routing.request;

import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A state machine's response to a {@link StepRequest}, which may be a rejection.
 *
 * @param stamps for a snapshot read, a version stamp per operation. Equal stamps in two reads show
 *     that the key did not change; see kv.proto
 * @param inDoubt whether an earlier, unanswered attempt to send the step may still take effect
 */
public record StepAnswer(
    int group, long term, CommandResult result, List<Long> stamps, boolean inDoubt)
    implements GroupAnswer {

  public boolean isOk() {
    return result.getStatus() == Status.STATUS_OK;
  }

  /** Returns whether the leader rejected this request for an older writer's reservation. */
  public boolean isKeyReserved() {
    return result.getStatus() == Status.STATUS_CLAIMED;
  }

  /** Returns the transient reason why the step had no effect, or null if there is none. */
  public @Nullable RetryReason retryReason() {
    return switch (result.getStatus()) {
      case STATUS_WRONG_SHARD -> RetryReason.WRONG_SHARD;
      // A locked key and a migrating slot share one status on the wire.
      case STATUS_SLOT_MOVING ->
          result.hasLocked() ? RetryReason.KEY_LOCKED : RetryReason.SLOT_MOVING;
      case STATUS_TOO_MANY_LOCKS -> RetryReason.OVERLOADED;
      default -> null;
    };
  }
}
