package dev.flotilla.balancer.http;

import java.util.concurrent.CompletableFuture;

/** Answers the requests that a connection does not answer with its own {@link Routes}. */
public interface WebApplication {

  /**
   * Whether the next request for this path is the application's.
   *
   * @param path as sent, without the query
   */
  boolean serves(String path);

  /** Called on the connection's event loop, so it must not block. */
  CompletableFuture<WebResponse> handle(IncomingRequest request);
}
