package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.CallOptions;
import java.util.concurrent.CompletableFuture;

/**
 * Executes requests to keyspaces (etcd-compatible MVCC stores, each in one Raft group). Thread-safe
 * and never blocks. Futures always complete normally, by the deadline or shortly after.
 */
public interface MvccService {
  CompletableFuture<MvccAnswer> execute(MvccRequest request, CallOptions options);
}
