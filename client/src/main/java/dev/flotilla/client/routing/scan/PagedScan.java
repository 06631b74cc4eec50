package dev.flotilla.client.routing.scan;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import java.util.concurrent.CompletableFuture;

/** Lists the sharded keys (as opposed to etcd's keys) of all groups, page by page. */
@FunctionalInterface
public interface PagedScan {
  /** Reads the next page, as {@link KvAnswer.Keys} or a failure. Always completes normally. */
  CompletableFuture<KvAnswer> page(KvRequest.Scan scan, CallOptions options);
}
