package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;

/** The transient failures after which a request is retried. */
public enum RetryReason {
  /** The node is not the group's leader. */
  REDIRECTED(FailureCode.NO_LEADER, "no member of the group leads it"),
  /** The node is unreachable, was removed, or lost leadership. */
  NODE_LOST(FailureCode.NO_LEADER, "the group's leader was lost and no other answered"),
  /** The node does not host the group, or its replica has failed. Another member may lead soon. */
  REPLICA_UNFIT(FailureCode.NO_LEADER, "the replica is missing or has failed"),
  OVERLOADED(FailureCode.OVERLOADED, "the group is overloaded"),
  WRONG_SHARD(FailureCode.WRONG_SHARD, "the group does not own the key's slot"),
  SLOT_MOVING(FailureCode.SLOT_MOVING, "the key's slot is moving to another group"),
  KEY_LOCKED(FailureCode.KEY_LOCKED, "a transaction has locked the key");

  private final FailureCode code;
  private final String message;

  RetryReason(FailureCode code, String message) {
    this.code = code;
    this.message = message;
  }

  /** Returns the failure code to report when all retries have failed. */
  public FailureCode code() {
    return code;
  }

  public String message() {
    return message;
  }

  /** Returns the latency phase to which the wait for the next attempt is attributed. */
  public LatencyPhase phase() {
    return switch (this) {
      case REDIRECTED, NODE_LOST, REPLICA_UNFIT -> LatencyPhase.LEADER;
      case OVERLOADED -> LatencyPhase.QUEUED;
      case WRONG_SHARD, SLOT_MOVING -> LatencyPhase.MOVE;
      case KEY_LOCKED -> LatencyPhase.LOCK;
    };
  }

  public String text() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
