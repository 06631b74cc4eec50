package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import java.util.concurrent.CompletableFuture;

/** Executes transactions for a router. Thread-safe. Futures always complete normally. */
public interface TxnService {
  /** Rejects all transactions, for a router that sends none, such as the control plane's. */
  TxnService NONE =
      (txn, options) ->
          CompletableFuture.completedFuture(
              // No group is involved, so the group id and the term are 0.
              KvAnswer.Failed.notApplied(
                  0, 0, FailureCode.INTERNAL, "this router was made without a coordinator"));

  /** The timeout must be non-zero. If the options have no identity, the router assigns one. */
  CompletableFuture<KvAnswer> execute(KvRequest.Txn txn, CallOptions options);

  /** Takes a pin in all groups at one instant. The timeout must be non-zero. */
  default CompletableFuture<KvAnswer> takePin(KvRequest.Pinning pinning, CallOptions options) {
    return CompletableFuture.completedFuture(
        KvAnswer.Failed.notApplied(0, 0, FailureCode.INTERNAL, "this router takes no pins"));
  }

  /** Rejects further transactions, and completes when the running ones have released locks. */
  default CompletableFuture<Void> close() {
    return CompletableFuture.allOf();
  }
}
