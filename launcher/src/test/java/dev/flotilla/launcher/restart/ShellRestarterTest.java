package dev.flotilla.launcher.restart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.proto.admin.v1.NodeStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ShellRestarterTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir Path temp;

  private static Node node(String name, String address) {
    return new Node(1, name, address, true, 0, null, NodeStatus.getDefaultInstance());
  }

  private static void run(String command, Duration timeout) throws InterruptedException {
    new ShellRestarter(command, timeout).restart(node("n1", "db1.example:7001"), () -> {});
  }

  @Test
  void theCommandGetsTheNameAndTheHostAndNoInput() throws InterruptedException {
    run("cat; echo {node} {host} {node} > " + temp.resolve("ran"), PATIENCE);

    assertThat(temp.resolve("ran")).hasContent("n1 db1.example n1");
  }

  @Test
  void aFailureShowsTheEndOfTheOutput() {
    assertThatThrownBy(() -> run("seq 5000; echo no unit {node} >&2; exit 3", PATIENCE))
        .hasMessageContaining("exit code 3")
        .hasMessageEndingWith("5000\nno unit n1")
        .hasMessageNotContaining("\n1000\n");
  }

  @Test
  void aCommandThatHangsIsEnded() {
    assertThatThrownBy(() -> run(": {node}; exec sleep 60", Duration.ofMillis(1)))
        .hasMessageContaining("did not end in time");
  }

  @Test
  void aNodeNameOrHostThatIsUnsafeInAShellIsRefused() {
    ShellRestarter shell = new ShellRestarter("echo {node} {host}", PATIENCE);

    assertThat(shell.commandFor(node("n1", "[::1]:7001"))).isEqualTo("echo n1 ::1");
    assertThatThrownBy(() -> shell.commandFor(node("n1;x", "h:1"))).hasMessageContaining("{node}");
    assertThatThrownBy(() -> shell.commandFor(node("n1", "-h:1"))).hasMessageContaining("{host}");
  }

  @Test
  void misuseIsRefusedBeforeAnyNodeIsAsked() {
    String file = temp.resolve("absent.yaml").toString();
    assertUsage("--rolling", "restart", "-c", file);
    assertUsage("--exec", "restart", "--rolling", "-c", file);
    assertUsage("{node} or {host}", "restart", "--rolling", "-c", file, "--exec", "true");
    assertUsage("Options go after", "restart", "--timeout", "1s", "begin", "n1", "-c", file);
  }

  @ParameterizedTest
  @CsvSource({
    "/var/lib/flotilla, db1, ssh root@{host} systemctl restart flotilla-node@{node}",
    "/var/lib/flotilla, n1, docker compose up -d --no-deps --force-recreate {node}",
    "/var/lib/flotilla, shop-g1-0.shop-g1.db.svc, deploy/helm/rollout.sh",
    "/srv/data, db1, your own command"
  })
  void theAdviceForAMissingCommandFitsTheInstallation(String data, String host, String advice)
      throws IOException {
    String text =
        """
        cluster: shop
        data-dir: %s
        tls: /etc/flotilla-tls
        groups: [{name: g1, nodes: [n1]}]
        nodes: [{name: n1, grpc: "%s:7001"}]
        """
            .formatted(data, host);
    Path file = Files.writeString(temp.resolve("shop.yaml"), text);
    assertUsage(advice, "restart", "--rolling", "-c", file.toString());
  }

  private static void assertUsage(String advice, String... arguments) {
    CommandRun run = new CommandRun();
    assertThat(run.run(arguments)).as(run::err).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains(advice);
  }

  @Test
  void oneHostUnderTwoNamesStopsBothNodes() {
    ShellRestarter shell = new ShellRestarter("reboot {host}", PATIENCE);
    Node first = node("n1", "localhost:1");
    assertThat(shell.alsoStops(first, node("n2", "127.0.0.1:2"))).isTrue();
    assertThat(shell.alsoStops(first, node("n2", "[::1]:2"))).isTrue();
    assertThat(shell.alsoStops(first, node("n2", "192.0.2.1:2"))).isFalse();
  }
}
