package dev.flotilla.balancer.http;

import java.util.concurrent.CompletableFuture;

/**
 * Handles the HTTP requests of a route. To return an error, a handler throws {@link HttpProblem} or
 * fails its future with one.
 */
public sealed interface Handler {

  /** Runs on an event loop and must not block. */
  @FunctionalInterface
  non-sealed interface Async extends Handler {
    CompletableFuture<WebResponse> handle(WebRequest request);
  }

  /** Runs on its own virtual thread and may block. */
  @FunctionalInterface
  non-sealed interface Blocking extends Handler {
    WebResponse handle(WebRequest request);
  }
}
