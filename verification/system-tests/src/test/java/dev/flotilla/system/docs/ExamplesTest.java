package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.system.cluster.SmallCluster;
import dev.flotilla.testing.Checkout;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs every program in {@code examples}, as a reader would. OrdersExampleIT tests the orders. */
@Tag("slow")
class ExamplesTest {
  private static final Path EXAMPLES = Checkout.ROOT.resolve("examples");

  @TempDir private static Path temp;
  private static SmallCluster cluster;
  private static String redis;

  @BeforeAll
  static void start() throws IOException {
    redis = "127.0.0.1:" + FreePorts.base();
    cluster = new SmallCluster(temp, false, "redis: '" + redis + "'");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static List<Path> programs() throws IOException {
    try (Stream<Path> files = Files.walk(EXAMPLES)) {
      return files
          .filter(file -> !file.startsWith(EXAMPLES.resolve("orders")))
          .filter(file -> !command(file).isEmpty())
          .sorted()
          .toList();
    }
  }

  /** Returns the command line that runs the file, or an empty list if the file is not a program. */
  private static List<String> command(Path file) {
    String name = file.toString();
    return switch (name.substring(name.lastIndexOf('.') + 1)) {
      case "java" ->
          List.of(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-XX:TieredStopAtLevel=1",
              "--enable-native-access=ALL-UNNAMED",
              "--sun-misc-unsafe-memory-access=allow",
              "-cp",
              System.getProperty("java.class.path"),
              name,
              cluster.node);
      case "sh" -> List.of("sh", name, cluster.balancer);
      // Debian's redis-py package is installed only for the system Python.
      case "py" ->
          file.getParent().endsWith("jobs")
              ? List.of("/usr/bin/python3", name, "redis://" + redis)
              : List.of("python3", name, cluster.balancer);
      case "mjs" -> List.of("node", name, cluster.balancer);
      default -> List.of();
    };
  }

  private static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      return e.toString();
    }
  }

  @ParameterizedTest
  @MethodSource("programs")
  @Timeout(value = 60, unit = TimeUnit.SECONDS)
  void aProgramDoesWhatItsFolderSays(Path file) throws IOException, InterruptedException {
    assertOutput(file, command(file));
  }

  private static List<Path> nodePrograms() throws IOException {
    return programs().stream().filter(file -> file.toString().endsWith(".mjs")).toList();
  }

  /** A retry without its sequence number would count a call twice, or find its own lock taken. */
  @ParameterizedTest
  @MethodSource("nodePrograms")
  @Timeout(value = 60, unit = TimeUnit.SECONDS)
  void aNodeProgramDoesTheSameWhenEveryFirstAnswerIsLost(Path file) throws Exception {
    AtomicInteger requests = new AtomicInteger();
    HttpServer proxy =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    try (HttpClient client = HttpClient.newBuilder().version(Version.HTTP_1_1).build()) {
      proxy.createContext(
          "/",
          exchange -> {
            try (exchange) {
              HttpResponse<byte[]> answer = forward(client, exchange);
              if (requests.incrementAndGet() % 2 == 0) {
                exchange.getResponseHeaders().put("ETag", answer.headers().allValues("ETag"));
                int length = answer.body().length;
                exchange.sendResponseHeaders(answer.statusCode(), length == 0 ? -1 : length);
                exchange.getResponseBody().write(answer.body());
              }
            }
          });
      proxy.start();
      String url = "http://127.0.0.1:" + proxy.getAddress().getPort();
      assertOutput(file, List.of("node", file.toString(), url));
    } finally {
      proxy.stop(0);
    }
  }

  /**
   * Forwards a request to the balancer, prefixing the key to avoid the keys of the run without a
   * proxy.
   */
  private static HttpResponse<byte[]> forward(HttpClient client, HttpExchange exchange)
      throws IOException {
    String path = exchange.getRequestURI().toString().replace("/v1/kv/", "/v1/kv/lossy/");
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(cluster.balancer + path))
            .method(
                exchange.getRequestMethod(),
                BodyPublishers.ofByteArray(exchange.getRequestBody().readAllBytes()));
    for (String name : List.of("X-Client-Id", "X-Request-Seq", "If-Match", "If-None-Match")) {
      Optional.ofNullable(exchange.getRequestHeaders().getFirst(name))
          .ifPresent(value -> request.header(name, value));
    }
    return client.sendAsync(request.build(), BodyHandlers.ofByteArray()).join();
  }

  private static void assertOutput(Path file, List<String> command)
      throws IOException, InterruptedException {
    assumeTrue(command.getFirst().startsWith("/") || StartScript.isOnPath(command.getFirst()));
    Path errors = temp.resolve("errors");
    Process process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(() -> text(errors)).isZero();
    assertThat(output.lines())
        .containsExactlyElementsOf(
            switch (file.getParent().getFileName().toString()) {
              case "sessions" -> List.of("alice");
              case "rate-limiter" -> List.of("allowed", "allowed", "allowed", "too many calls");
              case "jobs" -> List.of("ordered", "sold out", "shipped to ann");
              case "transactions" ->
                  List.of(
                      "paid",
                      "too little money",
                      "ann 30, bob 70",
                      "changed",
                      "the address is taken");
              default -> List.of("written: the report");
            });
  }
}
