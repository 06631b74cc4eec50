package dev.flotilla.client.routing.request;

import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a state machine has answered to a {@link StepRequest}, which may be a refusal.
 *
 * @param stamps of a snapshot's part; see kv.proto
 * @param inDoubt whether another copy of the command may still take effect
 */
public record StepAnswer(
    int group, long term, CommandResult result, List<Long> stamps, boolean inDoubt)
    implements GroupAnswer {

  public boolean isOk() {
    return result.getStatus() == Status.STATUS_OK;
  }

  /** Whether the leader has refused this copy for the sake of an older batch. */
  public boolean isClaimed() {
    return result.getStatus() == Status.STATUS_CLAIMED;
  }

  /** Why the step had no effect but may have one later; null = that is not the case. */
  public @Nullable RetryReason obstacle() {
    return switch (result.getStatus()) {
      case STATUS_WRONG_SHARD -> RetryReason.WRONG_SHARD;
      case STATUS_SLOT_MOVING ->
          result.hasLocked() ? RetryReason.KEY_LOCKED : RetryReason.SLOT_MOVING;
      case STATUS_TOO_MANY_LOCKS -> RetryReason.OVERLOADED;
      default -> null;
    };
  }
}
