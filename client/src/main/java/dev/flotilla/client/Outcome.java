package dev.flotilla.client;

import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import java.util.OptionalInt;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a request. A {@code switch} over the three cases is exhaustive.
 *
 * {@snippet :
 * String text =
 *     switch (outcome) {
 *       case Outcome.Applied<WriteResult> done -> "written at revision " + done.value().revision();
 *       case Outcome.NotApplied<WriteResult> no -> "nothing happened: " + no.message();
 *       case Outcome.Unknown<WriteResult> maybe -> "it may have happened: " + maybe.message();
 *     };
 * }
 */
public sealed interface Outcome<T extends @Nullable Object> {

  /** The request took effect once, or the read was answered. */
  record Applied<T extends @Nullable Object>(T value) implements Outcome<T> {}

  /**
   * The request had no effect and never will. It is safe to send again.
   *
   * <p>The failed operation tells which part of a {@linkplain Request#txn(Request...) transaction}
   * was refused:
   *
   * {@snippet :
   * Request<TxnResult> signUp =
   *     Request.txn(
   *         Request.put("name:ann", "7").ifAbsent(), Request.put("mail:a@b.c", "7").ifAbsent());
   * if (client.submit(signUp).join() instanceof Outcome.NotApplied<TxnResult> refused) {
   *   boolean mailIsTaken = refused.failedOperation().orElse(-1) == 1;
   * }
   * }
   *
   * @param message a one-sentence explanation, whose wording may change
   * @param failedOperation the zero-based index of the operation that made a transaction fail, or
   *     empty if the cause was not one operation
   */
  record NotApplied<T extends @Nullable Object>(
      Reason reason, String message, Code code, OptionalInt failedOperation) implements Outcome<T> {
    /** Creates an outcome that has no particular code, and names no operation. */
    public NotApplied(Reason reason, String message) {
      this(reason, message, Code.OTHER, OptionalInt.empty());
    }
  }

  /**
   * The write may have taken effect, or may still do so. A read never has this outcome. Sending the
   * write again counts as a new write, unless it has a caller-supplied name and sequence number:
   * see {@link FlotillaClient#withIdentity}.
   *
   * @param message a one-sentence explanation
   */
  record Unknown<T extends @Nullable Object>(String message) implements Outcome<T> {}

  /** Why a request had no effect. */
  enum Reason {
    /** The request's condition did not hold, or a counter would have left its allowed range. */
    CONDITION,
    /**
     * The request is invalid and a retry would fail too: for example, it is too large, adds to a
     * value that is not a number, or reads a Redis collection. A write that exceeds a quota also
     * fails with this reason, until keys are removed or the quota is raised.
     */
    INVALID,
    /** The cluster cannot serve the request now: no leader, overload or timeout. */
    UNAVAILABLE;

    static Reason of(FailureCode code) {
      return code.retryable() ? UNAVAILABLE : INVALID;
    }
  }

  /**
   * Tells apart the failures whose reason is {@link Reason#INVALID}. Later releases may add codes.
   */
  enum Code {
    /** The login failed, or the user lacks a permission. */
    PERMISSION_DENIED,
    /** A value, a request or its answer exceeds a limit on its size. */
    TOO_LARGE,
    /** The write would add bytes under a prefix whose quota is full. */
    QUOTA_EXCEEDED,
    /** The lease has expired or was revoked. */
    LEASE_ENDED,
    /** Any other failure. */
    OTHER;

    static Code of(FailureCode code) {
      return switch (code) {
        case FORBIDDEN -> PERMISSION_DENIED;
        case TOO_LARGE -> TOO_LARGE;
        case QUOTA_EXCEEDED -> QUOTA_EXCEEDED;
        default -> OTHER;
      };
    }
  }

  /**
   * Returns the value, or throws when the request was not applied or its outcome is unknown.
   *
   * {@snippet :
   * long revision = outcome.orElseThrow().revision();
   * }
   *
   * @throws NotAppliedException when the request had no effect
   * @throws UnknownOutcomeException when the request may have taken effect
   */
  default T orElseThrow() {
    return switch (this) {
      case Applied<T> applied -> applied.value();
      case NotApplied<T> notApplied -> throw new NotAppliedException(notApplied);
      case Unknown<T> unknown -> throw new UnknownOutcomeException(unknown.message());
    };
  }

  /**
   * Transforms the value of an applied outcome.
   *
   * {@snippet :
   * Outcome<Long> revision = outcome.map(WriteResult::revision);
   * }
   */
  default <R> Outcome<R> map(Function<? super T, ? extends R> change) {
    return switch (this) {
      case Applied<T> applied -> new Applied<>(change.apply(applied.value()));
      case NotApplied<T> notApplied ->
          new NotApplied<>(
              notApplied.reason(),
              notApplied.message(),
              notApplied.code(),
              notApplied.failedOperation());
      case Unknown<T> unknown -> new Unknown<>(unknown.message());
    };
  }
}
