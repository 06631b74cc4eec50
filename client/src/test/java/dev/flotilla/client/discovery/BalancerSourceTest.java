package dev.flotilla.client.discovery;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class BalancerSourceTest {
  @Test
  void aRefusalIsNotMistakenForAnotherProgram() throws IOException {
    expect(
        401, "it requires a login; connect with a token, or with TLS and a certificate (HTTP 401)");
    expect(403, "it denies access (HTTP 403)");
    expect(404, "this is not a Flotilla balancer (HTTP 404)");
  }

  @Test
  void aSlowHandshakeIsNotMistakenForAClosedPort() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        HttpClient http = HttpClient.newHttpClient()) {
      URI url = URI.create("https://127.0.0.1:" + silent.getLocalPort());
      assertThatThrownBy(() -> new BalancerSource(url, http).ask(Duration.ofMillis(200)).join())
          .hasRootCauseMessage(DiscoveryException.NO_ANSWER);
    }
  }

  private static void expect(int status, String message) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        BalancerSource.PATH,
        exchange -> {
          exchange.getResponseHeaders().add("WWW-Authenticate", "Bearer");
          exchange.sendResponseHeaders(status, -1);
          exchange.close();
        });
    server.start();
    try (HttpClient http = HttpClient.newHttpClient()) {
      URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
      assertThatThrownBy(() -> new BalancerSource(url, http).ask(Duration.ofSeconds(30)).join())
          .hasRootCauseMessage(message);
    } finally {
      server.stop(0);
    }
  }
}
