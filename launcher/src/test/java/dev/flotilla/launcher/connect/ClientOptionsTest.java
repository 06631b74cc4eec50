package dev.flotilla.launcher.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.data.FakeBalancer;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientOptionsTest {
  private final CommandRun run = new CommandRun();

  @Test
  @Tag("slow")
  void aValueComesOverTls(@TempDir Path folder) throws Exception {
    Path store = folder.resolve("server.p12");
    keytool(store, "-genkeypair", "-keyalg", "EC", "-dname", "CN=db", "-ext", "san=ip:127.0.0.1");
    Path certificate = folder.resolve("ca.pem");
    keytool(store, "-exportcert", "-rfc", "-file", certificate.toString());
    HttpsServer server = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(serving(store)));
    server.createContext(
        "/v1/kv/k",
        exchange -> {
          exchange.getResponseHeaders().set("X-Flotilla-Group", "g1");
          exchange.sendResponseHeaders(200, 1);
          exchange.getResponseBody().write('v');
          exchange.close();
        });
    server.start();
    try {
      String url = "https://127.0.0.1:" + server.getAddress().getPort();
      assertThat(run.run("get", "-c", url, "--ca", certificate.toString(), "k"))
          .isEqualTo(ExitCode.DONE);
      assertThat(run.outLines()).containsExactly("v");
      assertThat(run.run("get", "-c", url, "k")).isEqualTo(ExitCode.FAILED);
      assertThat(run.err()).contains("no encrypted connection to " + url).contains("--ca FILE");
    } finally {
      server.stop(0);
    }
    assertThat(run.run("get", "--ca", store.toString(), "k")).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("--ca: expected a PEM file");
  }

  private static void keytool(Path store, String... arguments) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(Path.of(System.getProperty("java.home"), "bin", "keytool").toString()));
    command.addAll(List.of(arguments));
    command.addAll(List.of("-alias", "db", "-storepass", "secret", "-keystore", store.toString()));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  private static SSLContext serving(Path store) throws Exception {
    KeyStore keys = KeyStore.getInstance(store.toFile(), "secret".toCharArray());
    KeyManagerFactory managers =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    managers.init(keys, "secret".toCharArray());
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(managers.getKeyManagers(), null, null);
    return context;
  }

  @Test
  void aBalancerMayStandBehindTls() {
    assertThat(ClusterOption.parseUrl("https://db.example/")).hasToString("https://db.example");
    assertThat(ClusterOption.parseUrl("10.0.0.9:8080")).hasToString("http://10.0.0.9:8080");
    assertThatThrownBy(() -> ClusterOption.parseUrl("ftp://db.example"))
        .isInstanceOf(CommandFailure.class);
  }

  /** Only the balancer checks roles and audits, and a user may be unable to reach the nodes. */
  @Test
  void keyCommandsSendTheTokenAndNeedOnlyTheBalancer(@TempDir Path folder) throws Exception {
    String token = Files.writeString(folder.resolve("token"), "secret").toString();
    String lines = Files.writeString(folder.resolve("lines"), "GET k").toString();
    try (FakeBalancer balancer = new FakeBalancer()) {
      balancer.token = "secret";
      for (List<String> command :
          List.of(
              List.of("set", "k", "1"),
              List.of("get", "k"),
              List.of("incr", "k"),
              List.of("cas", "k", "2", "3"),
              List.of("scan"),
              List.of("batch", lines),
              List.of("delete", "k"))) {
        List<String> arguments = new ArrayList<>(command);
        arguments.addAll(List.of("-c", balancer.url()));
        CommandRun refused = new CommandRun();
        assertThat(refused.run(arguments.toArray(String[]::new))).isEqualTo(ExitCode.FAILED);
        assertThat(refused.err()).contains(HttpApi.LOGIN_ADVICE);
        arguments.addAll(List.of("--token-file", token));
        assertThat(run.run(arguments.toArray(String[]::new))).as(run.err()).isZero();
      }
      assertThat(balancer.requests).allMatch(request -> request.contains(" /v1/kv"));
    }
  }

  @Test
  void aTimeoutThatTheJavaClientRefusesIsMisuse() {
    assertThat(run.run("export", "--timeout", "20m", "-c", "127.0.0.1:1"))
        .isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).startsWith("error: --timeout is at most 10m for this command.");
  }

  @Test
  void commandsOfTheJavaClientSayAtOnceThatTheyNeedAToken(@TempDir Path folder) throws Exception {
    String token = Files.writeString(folder.resolve("token"), "secret").toString();
    for (String command : List.of("lock", "elect", "watch", "export", "import")) {
      try (FakeBalancer balancer = new FakeBalancer()) {
        balancer.answerNext("GET", 401, "{}");
        CommandRun refused = new CommandRun();
        // The file's path also serves as the name, the prefix and the file to import.
        assertThat(refused.run(command, token, "-c", balancer.url())).isEqualTo(ExitCode.FAILED);
        assertThat(refused.err()).contains("requires a login", HttpApi.LOGIN_ADVICE);
        assertThat(balancer.requests).containsExactly("GET /v1/layout");
      }
    }
  }
}
