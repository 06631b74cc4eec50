package dev.flotilla.client.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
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
      assertThatThrownBy(() -> new BalancerSource(url, http).fetch(Duration.ofMillis(200)).join())
          .hasRootCauseMessage("no answer in time");
    }
  }

  @Test
  void aProxysPathPrefixIsUsed() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    for (String prefix : List.of("", "/shop")) {
      byte[] layout = ClusterLayout.newBuilder().setClusterId("at " + prefix).build().toByteArray();
      server.createContext(
          prefix + BalancerSource.PATH,
          exchange -> {
            exchange.getResponseHeaders().add("Content-Type", BalancerSource.CONTENT_TYPE);
            exchange.sendResponseHeaders(200, layout.length);
            exchange.getResponseBody().write(layout);
            exchange.close();
          });
    }
    server.start();
    try (HttpClient http = HttpClient.newHttpClient()) {
      String url = "http://127.0.0.1:" + server.getAddress().getPort();
      assertThat(List.of("/shop", "/shop/", "/"))
          .map(path -> new BalancerSource(URI.create(url + path), http))
          .map(source -> source.fetch(Duration.ofSeconds(30)).join().getClusterId())
          .containsExactly("at /shop", "at /shop", "at ");
    } finally {
      server.stop(0);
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
      assertThatThrownBy(() -> new BalancerSource(url, http).fetch(Duration.ofSeconds(30)).join())
          .hasRootCauseMessage(message);
    } finally {
      server.stop(0);
    }
  }
}
