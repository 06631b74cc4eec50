package dev.flotilla.balancer.http;

import io.netty.handler.codec.http.HttpRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A request of which only the head has been read. The body stays in the network's buffers until the
 * gate has admitted the request, so a refused caller costs no memory.
 */
public final class IncomingRequest {
  private final HttpConnection connection;
  private final HttpRequest head;
  private final String path;
  private final @Nullable String query;

  IncomingRequest(
      HttpConnection connection, HttpRequest head, String path, @Nullable String query) {
    this.connection = connection;
    this.head = head;
    this.path = path;
    this.query = query;
  }

  public HttpRequest head() {
    return head;
  }

  /** The path as sent, without the query; not percent-decoded. */
  public String path() {
    return path;
  }

  /** The query as sent, without the question mark; null = none. */
  public @Nullable String query() {
    return query;
  }

  /** The connection's event loop. */
  public Executor loop() {
    return connection::onLoop;
  }

  /**
   * Authenticates the caller, checks its level, counts the request and reads the body. Call it
   * once. The future completes on the event loop, with an {@link HttpProblem} if a step refuses.
   */
  public CompletableFuture<WebRequest> admit(RequestPolicy policy) {
    return connection.admitForApplication(this, policy);
  }
}
