package dev.flotilla.bench.transactions;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Sends each benchmark operation as one request of Flotilla's Java client. A transfer is sent as a
 * transaction of two atomic increments.
 */
record ClientSender(FlotillaClient client) implements ClosedLoopLoad.Sender {

  @Override
  public void send(LoadOperation operation, Consumer<CheckedAnswer> callback) {
    switch (operation) {
      case LoadOperation.Set set -> submit(put(set), _ -> CheckedAnswer.OK, callback);
      case LoadOperation.Get get ->
          submit(Request.get(get.key()), value -> check(get, value), callback);
      case LoadOperation.TwoKeyTransaction(LoadOperation.Set first, LoadOperation.Set second) ->
          submit(Request.txn(put(first), put(second)), _ -> CheckedAnswer.OK, callback);
      case LoadOperation.TwoKeyTransaction(LoadOperation.Get first, LoadOperation.Get second) ->
          submit(
              Request.txn(Request.get(first.key()), Request.get(second.key())),
              result -> {
                CheckedAnswer checked = check(first, result.value(0));
                return checked.failure() == null ? check(second, result.value(1)) : checked;
              },
              callback);
      case LoadOperation.AccountTransfer transfer ->
          submit(
              Request.txn(Request.add(transfer.key(), -1), Request.add(transfer.to(), 1)),
              _ -> CheckedAnswer.OK,
              callback);
      default -> throw new IllegalArgumentException("no load here has " + operation);
    }
  }

  private static Request.Put put(LoadOperation.Set set) {
    return Request.put(set.key(), set.value());
  }

  /**
   * Verifies the value that a read returned. The serving group is unknown, and is reported as 0.
   */
  private static CheckedAnswer check(LoadOperation.Get get, Optional<StoredValue> value) {
    return value
        .map(found -> CheckedAnswer.ofValue(get, found.bytes(), 0, found.revision()))
        .orElseGet(() -> CheckedAnswer.mismatch("the key is absent"));
  }

  private <T> void submit(
      Request<T> request, Function<T, CheckedAnswer> check, Consumer<CheckedAnswer> callback) {
    var unused =
        client
            .submit(request)
            .thenApply(outcome ->
                switch (outcome) {
                  case Outcome.Applied<T> applied -> check.apply(applied.value());
                  case Outcome.NotApplied<T> refused ->
                      CheckedAnswer.failed(
                          refused.reason().name(), Effect.NOT_APPLIED, refused.message());
                  case Outcome.Unknown<T> unknown ->
                      CheckedAnswer.failed("UNKNOWN", Effect.UNKNOWN, unknown.message());
                })
            .exceptionally(thrown -> CheckedAnswer.mismatch(thrown.toString()))
            .thenAccept(callback);
  }
}
