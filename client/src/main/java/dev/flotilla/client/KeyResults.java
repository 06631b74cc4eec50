package dev.flotilla.client;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.client.routing.scan.ScanCursor;
import dev.flotilla.common.operation.UntypedMessages;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;

/** Converts the cluster's responses to the result types of the public API. */
final class KeyResults {
  private KeyResults() {}

  /** Converts a response to an outcome, using {@code decoder} if the request took effect. */
  static <T> Outcome<T> outcome(KvRequest request, KvAnswer answer, Function<KvAnswer, T> decoder) {
    return switch (answer.outcome()) {
      case APPLIED -> new Outcome.Applied<>(decoder.apply(answer));
      case UNKNOWN -> new Outcome.Unknown<>(Refusals.reason(answer));
      case NOT_APPLIED ->
          answer instanceof KvAnswer.OpFailed failed && request instanceof KvRequest.Txn txn
              ? notApplied(
                  failed.cause(), Refusals.reason(txn, failed), OptionalInt.of(failed.op()))
              : notApplied(answer);
    };
  }

  static <T> Outcome.NotApplied<T> notApplied(KvAnswer refusal) {
    String message = Refusals.reason(refusal);
    return notApplied(refusal, message, UntypedMessages.malformedOperation(message));
  }

  private static <T> Outcome.NotApplied<T> notApplied(
      KvAnswer refusal, String message, OptionalInt operation) {
    return refusal instanceof KvAnswer.Failed failed
        ? new Outcome.NotApplied<>(
            Outcome.Reason.of(failed.code()), message, Outcome.Code.of(failed.code()), operation)
        : new Outcome.NotApplied<>(
            Outcome.Reason.CONDITION, message, Outcome.Code.OTHER, operation);
  }

  static Optional<StoredValue> toValue(KvAnswer answer) {
    return answer instanceof KvAnswer.Found found
        ? Optional.of(new StoredValue(found))
        : Optional.empty();
  }

  /**
   * Returns the value from a request that also deleted the key or set its time to live, or empty if
   * the key was absent. The response has the value's revision, but not the change revision.
   *
   * @param ttlMillis the value's time to live, or -1 if there is none
   */
  static Optional<StoredValue> toReturnedValue(KvAnswer answer, long ttlMillis) {
    return answer instanceof KvAnswer.WrittenWithValue returned
        ? Optional.of(
            new StoredValue(
                returned.value(),
                returned.revision(),
                StoredValue.UNKNOWN_CHANGE_REVISION,
                ttlMillis))
        : Optional.empty();
  }

  static WriteResult toWriteResult(KvAnswer answer) {
    KvAnswer.Written written = (KvAnswer.Written) answer;
    return new WriteResult(written.revision(), written.existed());
  }

  static AddResult toAddResult(KvAnswer answer) {
    KvAnswer.Written added = (KvAnswer.Written) answer;
    return new AddResult(added.result().getNumber(), added.revision(), added.existed());
  }

  static KeyPage toPage(KvAnswer answer) {
    KvAnswer.Keys keys = (KvAnswer.Keys) answer;
    return new KeyPage(
        keys.keys().stream().map(StoredKey::new).toList(),
        Optional.ofNullable(keys.next()).map(ScanCursor::encode));
  }
}
