package dev.flotilla.client;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** Thrown when a request had no effect and never will, so that it is safe to send again. */
public sealed class NotAppliedException extends FlotillaException permits ChangesLostException {
  private static final long serialVersionUID = 1L;

  private final Outcome.Reason reason;
  private final Outcome.Code code;

  /** The index, or -1. An {@link OptionalInt} cannot be serialized. */
  private final int failedOperation;

  private final @Nullable String key;

  NotAppliedException(Outcome.Reason reason, String message) {
    this(new Outcome.NotApplied<>(reason, message));
  }

  NotAppliedException(Outcome.Reason reason, String message, Outcome.Code code) {
    this(new Outcome.NotApplied<>(reason, message, code, OptionalInt.empty()));
  }

  NotAppliedException(Outcome.NotApplied<?> outcome) {
    this(outcome, null);
  }

  private NotAppliedException(Outcome.NotApplied<?> outcome, @Nullable String key) {
    super(outcome.message());
    this.key = key;
    reason = outcome.reason();
    code = outcome.code();
    failedOperation = outcome.failedOperation().orElse(-1);
  }

  /** Returns the exception for a transaction whose condition on a key does not hold. */
  static NotAppliedException ofCondition(ByteString key, String message) {
    return new NotAppliedException(
        new Outcome.NotApplied<>(Outcome.Reason.CONDITION, message), key.toStringUtf8());
  }

  NotAppliedException withKey(ByteString failedKey) {
    return new NotAppliedException(toOutcome(), failedKey.toStringUtf8());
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
   * Returns the key whose condition has ended a call of {@link FlotillaClient#transact}, such as a
   * counter that would leave its bounds, or a lock that is lost. It is empty for other failures.
   *
   * {@snippet :
   * boolean soldOut = e.key().equals(Optional.of("stock"));
   * }
   */
  public Optional<String> key() {
    return Optional.ofNullable(key);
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
