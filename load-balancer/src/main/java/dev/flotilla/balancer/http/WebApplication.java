package dev.flotilla.balancer.http;

import java.util.concurrent.CompletableFuture;

/** Handles the HTTP requests that a connection does not serve directly from its {@link Routes}. */
public interface WebApplication {

  /**
   * Returns whether this application currently handles the path. While the application is starting,
   * connections serve some paths from their {@link Routes} that the application takes over
   * afterwards.
   *
   * @param path the raw path, without the query
   */
  boolean serves(String path);

  /**
   * Handles a request. This method is called on the connection's event loop, so it must not block.
   */
  CompletableFuture<WebResponse> handle(IncomingRequest request);
}
