package dev.flotilla.system.upgrade;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;

/**
 * A substitute for systemd: a shell command asks the test to restart one of its processes. The test
 * thus remains the parent of all processes, and none outlives it.
 */
final class ServiceManager implements AutoCloseable {
  @FunctionalInterface
  interface Restart {
    void run(String node) throws Exception;
  }

  private final HttpServer server;

  ServiceManager(Restart restart) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", exchange -> answer(exchange, restart));
    server.start();
  }

  private static void answer(HttpExchange exchange, Restart restart) throws IOException {
    StringWriter failure = new StringWriter();
    try {
      restart.run(exchange.getRequestURI().getPath().substring(1));
    } catch (Exception | AssertionError e) {
      e.printStackTrace();
      new PrintWriter(failure, true).println(e);
    }
    try (exchange) {
      exchange.sendResponseHeaders(failure.toString().isEmpty() ? 200 : 500, 0);
      exchange.getResponseBody().write(failure.toString().getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Returns the shell command to pass to {@code flotilla restart --exec}. */
  String command() {
    return "curl --silent --noproxy '*' --fail-with-body http://127.0.0.1:%d/{node}"
        .formatted(server.getAddress().getPort());
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
