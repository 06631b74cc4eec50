package dev.flotilla.client.exchange;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.flotilla.proto.exchange.v1.ExchangeHeader;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BalancersTest {
  @ParameterizedTest
  @CsvSource({
    "'', /v1/exchange",
    "/, /v1/exchange",
    "/shop, /shop/v1/exchange",
    "/a%20b/db/, /a%20b/db/v1/exchange"
  })
  void callsGoBelowThePathOfTheAddress(String path, String requested) throws Exception {
    HttpServer proxy =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    proxy.createContext(
        "/",
        exchange -> {
          byte[] seen = exchange.getRequestURI().getRawPath().getBytes(StandardCharsets.UTF_8);
          exchange.getResponseHeaders().add("Content-Type", CallFormat.CONTENT_TYPE);
          exchange.sendResponseHeaders(200, seen.length);
          exchange.getResponseBody().write(seen);
          exchange.close();
        });
    proxy.start();
    String address = "http://127.0.0.1:" + proxy.getAddress().getPort() + path;
    long leftNanos = Duration.ofMinutes(1).toNanos();
    try (Balancers balancers = new Balancers(List.of(address), null, null, new Random(1));
        InputStream answer =
            balancers.send(0, ExchangeHeader.getDefaultInstance(), List.of(), leftNanos)) {
      assertThat(answer).hasContent(requested);
    } finally {
      proxy.stop(0);
    }
  }
}
