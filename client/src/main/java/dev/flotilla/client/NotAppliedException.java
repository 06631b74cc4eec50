package dev.flotilla.client;

import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** Thrown when a request had no effect and never will, so that it is safe to send again. */
public final class NotAppliedException extends FlotillaException {
  private static final long serialVersionUID = 1L;

  private final Outcome.Reason reason;
  private final Outcome.Code code;

  /** The index, or -1. An {@link OptionalInt} cannot be serialized. */
  private final int failedOperation;

  NotAppliedException(Outcome.Reason reason, String message) {
    this(new Outcome.NotApplied<>(reason, message));
  }

  NotAppliedException(Outcome.Reason reason, String message, Outcome.Code code) {
    this(new Outcome.NotApplied<>(reason, message, code, OptionalInt.empty()));
  }

  NotAppliedException(Outcome.NotApplied<?> outcome) {
    super(outcome.message());
    reason = outcome.reason();
    code = outcome.code();
    failedOperation = outcome.failedOperation().orElse(-1);
  }

  <T extends @Nullable Object> Outcome.NotApplied<T> toOutcome() {
    return new Outcome.NotApplied<>(reason, String.valueOf(getMessage()), code, failedOperation());
  }

  /**
   * Returns why the request had no effect.
   *
   * {@snippet :
   * boolean tryLater = e.reason() == Outcome.Reason.UNAVAILABLE;
   * }
   */
  public Outcome.Reason reason() {
    return reason;
  }

  /**
   * Returns what kind of invalid request this was.
   *
   * {@snippet :
   * boolean mayNot = e.code() == Outcome.Code.PERMISSION_DENIED;
   * }
   */
  public Outcome.Code code() {
    return code;
  }

  /**
   * Returns the index of the operation that made a transaction fail; see {@link
   * Outcome.NotApplied#failedOperation}.
   *
   * {@snippet :
   * OptionalInt index = e.failedOperation();
   * }
   */
  public OptionalInt failedOperation() {
    return failedOperation < 0 ? OptionalInt.empty() : OptionalInt.of(failedOperation);
  }
}
