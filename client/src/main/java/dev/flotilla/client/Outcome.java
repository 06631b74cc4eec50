package dev.flotilla.client;

import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.Refusals;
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
   * @param message a one-sentence explanation
   */
  record NotApplied<T extends @Nullable Object>(Reason reason, String message)
      implements Outcome<T> {
    /**
     * Returns the zero-based index of the operation that made a {@linkplain Request#txn(Request...)
     * transaction} fail, or empty if the cause was not one operation.
     *
     * {@snippet :
     * Request<TxnResult> signUp =
     *     Request.txn(
     *         Request.put("name:ann", "7").ifAbsent(), Request.put("mail:a@b.c", "7").ifAbsent());
     * if (client.submit(signUp).join() instanceof Outcome.NotApplied<TxnResult> refused) {
     *   boolean mailIsTaken = refused.failedOperation().orElse(-1) == 1;
     * }
     * }
     */
    public OptionalInt failedOperation() {
      return Refusals.operationOf(message);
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
      case NotApplied<T> notApplied ->
          throw new NotAppliedException(notApplied.reason(), notApplied.message());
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
      case NotApplied<T> notApplied -> new NotApplied<>(notApplied.reason(), notApplied.message());
      case Unknown<T> unknown -> new Unknown<>(unknown.message());
    };
  }
}
