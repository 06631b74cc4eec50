package dev.flotilla.balancer.http;

import java.util.concurrent.CompletableFuture;

/** Handles the HTTP requests that a connection does not serve directly from its {@link Routes}. */
public interface WebApplication {

  /**
   * Returns whether this application currently handles the path. The result may change once the
   * application has started, because the connection serves some of its paths until then.
   *
   * @param path the raw path, without the query
   */
  boolean serves(String path);

  /**
   * Handles a request. This method is called on the connection's event loop, so it must not block.
   */
  CompletableFuture<WebResponse> handle(IncomingRequest request);
}
