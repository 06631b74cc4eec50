package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.CallOptions;
import java.util.concurrent.CompletableFuture;

/**
 * The groups that have one ordered keyspace each. Thread-safe and never blocks. Futures always
 * complete normally, by the deadline or shortly after.
 */
public interface MvccService {
  CompletableFuture<MvccAnswer> execute(MvccRequest request, CallOptions options);
}
