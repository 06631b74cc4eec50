package dev.flotilla.balancer.http;

import io.netty.handler.codec.http.HttpRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request of which only the request line and headers have been read. The body stays in the
 * socket buffers until admission control has accepted the request, so a rejected request uses no
 * memory.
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

  /** Returns the raw query without the question mark, or null if there is none. */
  public @Nullable String query() {
    return query;
  }

  /** The connection's event loop. */
  public Executor loop() {
    return connection::onLoop;
  }

  /**
   * Authenticates the caller, checks its privilege, counts the request as in flight, and reads the
   * body. This method must be called only once. The future completes on the event loop, and fails
   * with an {@link HttpProblem} if any step rejects the request.
   */
  public CompletableFuture<WebRequest> admit(RequestPolicy policy) {
    return connection.admitForApplication(this, policy);
  }
}
