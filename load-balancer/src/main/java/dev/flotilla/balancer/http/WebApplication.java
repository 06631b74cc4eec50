package dev.flotilla.balancer.http;

import java.util.concurrent.CompletableFuture;

/** Handles the HTTP requests that a connection does not serve directly from its {@link Routes}. */
public interface WebApplication {

  /**
   * Returns whether this application currently handles the raw path, which has no query. While it
   * is starting, connections serve some of its paths from their {@link Routes}.
   */
  boolean serves(String path);

  /** Handles a request on the connection's event loop, and so must not block. */
  CompletableFuture<WebResponse> handle(IncomingRequest request);
}
