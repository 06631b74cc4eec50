package dev.flotilla.client;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.RawClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Implements {@link RawClient} on the connections of a client. */
final class RuntimeRawClient extends RawClient {
  private final ClientRuntime runtime;
  private final CallOptions options;

  RuntimeRawClient(ClientRuntime runtime, CallOptions options) {
    this.runtime = runtime;
    this.options = options;
  }

  @Override
  public CompletableFuture<KvAnswer> send(KvRequest request) {
    return runtime.execute(request, options);
  }

  @Override
  public List<CompletableFuture<KvAnswer>> sendAll(List<KvRequest> requests) {
    return runtime.executeAll(requests, options, runtime::execute);
  }

  @Override
  public boolean combinesWrites() {
    return runtime.path.shardedKeys().combinesWrites(options);
  }

  @Override
  public Layout layout() {
    return runtime.path.shardedKeys().layout();
  }
}
