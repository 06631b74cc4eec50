package dev.flotilla.redis.large;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.proto.kv.v1.Status;

/** Ends an attempt of a large transaction. It has had no effect, unless its outcome is unknown. */
public final class AttemptFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** What the caller should do next. */
  public enum Kind {
    /** An older transaction holds a key. Try again until that has ended. */
    YIELDED,
    /** The lease ran out, or a key changed before it was locked. Try again a few times. */
    ABORTED,
    /** A group has refused a step, or has not answered for long. */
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

  private AttemptFailure(Kind kind, Failed failed) {
    super(failed.message(), null, false, false);
    this.kind = kind;
    this.failed = failed;
  }

  public static AttemptFailure locksLost() {
    return new AttemptFailure(Kind.ABORTED, "its transaction has lost its locks");
  }

  /** The failure of a step that a state machine has refused permanently. */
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
