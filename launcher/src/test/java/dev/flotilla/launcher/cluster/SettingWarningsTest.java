package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands warn before they start anything. Here they then fail, because the port is taken. */
@Tag("slow")
final class SettingWarningsTest {
  private static final String FILE =
      """
      cluster: shop
      placement: {sites: [east, west]}
      groups: [{name: g1, nodes: [n1]}]
      nodes: [{name: n1, zone: East, grpc: "127.0.0.1:%d", http: "127.0.0.1:%d"}]
      """;

  private static final String TWO_MACHINES =
      """
      cluster: shop
      groups: [{name: g1, nodes: [n1]}]
      nodes: [{name: n1, grpc: "127.0.0.1:%1$d", http: "127.0.0.1:%2$d"}]
      balancers:
        - name: b1
          http: {listen: "127.0.0.1:%2$d", advertise: "one.example:8080"}
          redis: "127.0.0.1:6379"
          redis-sentinel: "one.example:26379"
        - {name: b2, http: "two.example:8080"}
      """;

  @TempDir private Path directory;

  private List<String> warnings(String command) throws IOException {
    return warnings(FILE, command);
  }

  private List<String> warnings(String template, String command) throws IOException {
    try (ServerSocket grpc = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ServerSocket http = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Path file =
          Files.writeString(
              directory.resolve("shop.yaml"),
              template.formatted(grpc.getLocalPort(), http.getLocalPort()));
      List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
      arguments.add("--cluster=" + file);
      CommandRun run = new CommandRun();
      assertThat(run.run(arguments.toArray(String[]::new))).isNotZero();
      return run.err().lines().filter(line -> line.startsWith("warning: ")).toList();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          node n1                                                  | n1 has the zone East, but the sites are east, west
          init --timeout=1ms                                       | n1 has the zone East
          node n1 --zone=north                                     | n1 has the zone north
          node n1 --set=nodes.n1.zone=                             | n1 has no zone
          node n1 --zone=east --grpc=127.0.0.1:1                   | --grpc (FLOTILLA_NODE_GRPC) has no effect
          node n1 --zone=east --http=127.0.0.1:1                   | change nodes.n1.http
          node n1 --zone=east --listen=127.0.0.2                   | --listen
          node n1 --zone=east --set=tls.directory=t --insecure      | insecure has no effect
          node n1 --zone=east --set=tls.directory=t --set=admin=any | admin: any has no effect
          """)
  void aSettingWithoutEffectIsNamed(String command, String warning) throws IOException {
    assertThat(warnings(command)).singleElement().asString().contains(warning);
  }

  @ParameterizedTest
  @CsvSource({"balancer b1", "init --timeout=1ms"})
  void aLoopbackAddressForSentinelClientsIsNamed(String command) throws IOException {
    assertThat(warnings(TWO_MACHINES, command))
        .singleElement()
        .asString()
        .contains("cannot reach 127.0.0.1:6379 (b1);");
  }

  @Test
  void settingsThatHoldCauseNoWarning() throws IOException {
    assertThat(warnings("node n1 --zone=east --listen=127.0.0.1 --insecure")).isEmpty();
    assertThat(warnings("node n1 --set=placement.sites=East,west")).isEmpty();
    assertThat(
            warnings(TWO_MACHINES, "balancer b1 --set=balancer.redis.advertise=one.example:6379"))
        .isEmpty();
  }
}
