package dev.flotilla.client;

import dev.flotilla.client.routing.request.Refusals;
import java.util.OptionalInt;

/** Thrown when a request had no effect and never will, so that it is safe to send again. */
public final class NotAppliedException extends FlotillaException {
  private static final long serialVersionUID = 1L;

  private final Outcome.Reason reason;

  NotAppliedException(Outcome.Reason reason, String message) {
    super(message);
    this.reason = reason;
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
   * Returns the index of the operation that made a transaction fail; see {@link
   * Outcome.NotApplied#failedOperation}.
   *
   * {@snippet :
   * OptionalInt index = e.failedOperation();
   * }
   */
  public OptionalInt failedOperation() {
    return Refusals.operationOf(String.valueOf(getMessage()));
  }
}
