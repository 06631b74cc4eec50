package dev.flotilla.balancer.web;

import dev.flotilla.balancer.http.IncomingRequest;
import dev.flotilla.balancer.http.WebResponse;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.web.server.WebServer;
import org.springframework.boot.web.server.reactive.ReactiveWebServerFactory;
import org.springframework.http.server.reactive.HttpHandler;

/**
 * Presents the balancer's own HTTP server to Spring Boot as its embedded server. The port is opened
 * and closed independently of the Spring context, so there is nothing to start or stop.
 */
final class ConnectionServer implements ReactiveWebServerFactory, WebServer {
  private volatile @Nullable HttpHandler handler;

  @Override
  public WebServer getWebServer(HttpHandler application) {
    handler = application;
    return this;
  }

  CompletableFuture<WebResponse> handle(IncomingRequest request) {
    CompletableFuture<WebResponse> response = new CompletableFuture<>();
    Objects.requireNonNull(handler)
        .handle(new ConnectionRequest(request), new ConnectionResponse(response))
        .subscribe(null, response::completeExceptionally);
    return response;
  }

  @Override
  public void start() {}

  @Override
  public void stop() {}

  /** Returns -1, which is Spring's value for a server that does not listen on a port. */
  @Override
  public int getPort() {
    return -1;
  }
}
