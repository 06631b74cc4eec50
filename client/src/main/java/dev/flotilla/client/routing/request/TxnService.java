package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import java.util.concurrent.CompletableFuture;

/**
 * Executes transactions for a router (the component that sends each request to its group's leader).
 * Thread-safe. Futures always complete normally.
 */
public interface TxnService {
  /**
   * A service that rejects all transactions, for a router that sends none, such as the control
   * plane's.
   */
  TxnService NONE =
      (txn, options) ->
          CompletableFuture.completedFuture(
              // No group is involved, so the group id and the term are 0.
              KvAnswer.Failed.notApplied(
                  0, 0, FailureCode.INTERNAL, "this router was made without a coordinator"));

  /**
   * Executes a transaction.
   *
   * @param options the options, with a non-zero timeout. If they have no client id and sequence
   *     number for deduplication, the router assigns them
   */
  CompletableFuture<KvAnswer> execute(KvRequest.Txn txn, CallOptions options);

  /**
   * Rejects further transactions, and completes when those in progress have resolved their locks.
   */
  default CompletableFuture<Void> close() {
    return CompletableFuture.allOf();
  }
}
