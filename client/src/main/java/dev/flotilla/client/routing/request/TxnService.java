package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import java.util.concurrent.CompletableFuture;

/** Executes the transactions of a router. Thread-safe. Futures always complete normally. */
public interface TxnService {
  /** Of a router that sends none, such as the control plane's. */
  TxnService NONE =
      (txn, options) ->
          CompletableFuture.completedFuture(
              KvAnswer.Failed.notApplied(
                  0, 0, FailureCode.INTERNAL, "this router was made without a coordinator"));

  /**
   * @param options with a timeout; without an identity, the router numbers the transaction
   */
  CompletableFuture<KvAnswer> execute(KvRequest.Txn txn, CallOptions options);

  /** See {@code Router.closeTransactions}. */
  default CompletableFuture<Void> close() {
    return CompletableFuture.allOf();
  }
}
