package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No command mistakes the response of an unrelated web server for a result. */
class ForeignServerTest {
  @TempDir private Path temp;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          200 | <html>Welcome</html>
          200 | {"results":[{"status":200}]}
          201 | 1
          404 | {"code":"NOT_FOUND"}
          412 | {}
          """)
  void everyCommandFails(int status, String body) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.getResponseHeaders().set("ETag", "\"1\"");
          exchange.getResponseHeaders().set("Connection", "close");
          exchange.sendResponseHeaders(status, body.length());
          exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
          exchange.close();
        });
    server.start();
    Path batch = Files.writeString(temp.resolve("batch"), "SET k v\n");
    Path txn = Files.writeString(temp.resolve("txn"), "{\"op\":\"delete\",\"key\":\"k\"}");
    try {
      for (String command :
          List.of(
              "set k v",
              "get k",
              "delete k",
              "incr k",
              "cas --absent k v",
              "scan",
              "batch " + batch,
              "txn " + txn,
              "status",
              "health",
              "step-down g1")) {
        CommandRun run = new CommandRun();
        String line = command + " --cluster 127.0.0.1:" + server.getAddress().getPort();
        assertThat(run.run(line.split(" ", -1)))
            .as("%s: %s", command, run.err())
            .isEqualTo(ExitCode.FAILED);
        assertThat(run.out()).as(command).isEmpty();
      }
    } finally {
      server.stop(0);
    }
  }

  @Test
  void anEmptyTtlIsAUsageErrorAndSendsNoRequest() {
    try (FakeBalancer balancer = new FakeBalancer()) {
      assertThat(new CommandRun().run("set", "--ttl", "", "k", "v", "-c", balancer.url()))
          .isEqualTo(ExitCode.USAGE);
      assertThat(balancer.requests).isEmpty();
    }
  }
}
