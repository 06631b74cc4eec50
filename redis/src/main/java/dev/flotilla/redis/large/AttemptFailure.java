package dev.flotilla.redis.large;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.proto.kv.v1.Status;

/** Thrown to end a {@link LargeAttempt}, which has had no effect unless its outcome is unknown. */
public final class AttemptFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The kind of failure, which determines whether the caller should retry. */
  public enum Kind {
    /**
     * An older transaction has locked a key (wait-die), or no thread is free. Retry for a while.
     */
    YIELDED,
    /** The lease expired, or a key changed before it was locked. Retry a few times. */
    ABORTED,
    /** The job needs more locks or another anchor. Retry, which happens only a few times. */
    RESTARTED,
    /** A Raft group has accepted no step for too long. Do not retry. */
    TIMED_OUT,
    /** A Raft group rejected a step, or the attempt gave up. Do not retry. */
    REFUSED
  }

  private final Kind kind;
  private final transient Failed failed;

  public AttemptFailure(Failed failed) {
    this(Kind.REFUSED, failed);
  }

  public AttemptFailure(Kind kind, String reason) {
    this(kind, Failed.notApplied(0, 0, FailureCode.KEY_LOCKED, reason));
  }

  AttemptFailure(Kind kind, Failed failed) {
    super(failed.message(), null, false, false);
    this.kind = kind;
    this.failed = failed;
  }

  public static AttemptFailure locksLost() {
    return new AttemptFailure(Kind.ABORTED, "its transaction has lost its locks");
  }

  /**
   * Returns the failure for a step that a state machine has rejected permanently. {@code
   * STATUS_FENCED} means that the attempt can never commit, and is reported as lost locks.
   */
  static AttemptFailure of(StepAnswer answer) {
    return answer.result().getStatus() != Status.STATUS_FENCED
            && KvAnswer.of(answer.group(), answer.term(), answer.result()) instanceof Failed failed
        ? new AttemptFailure(failed)
        : locksLost();
  }

  public Kind kind() {
    return kind;
  }

  public Failed failed() {
    return failed;
  }
}
