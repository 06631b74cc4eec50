package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.server.layout.LayoutFile;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.TestCluster;
import dev.flotilla.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands on a local cluster whose addresses are not the usual ones. */
final class LocalAddressesIT {
  /** Only what the commands write to standard error is kept. */
  private static final String ON_LOOPBACK =
      """
      exec > /dev/null
      set -e
      ip link set lo up
      trap '"$0" stop' EXIT
      "$0" start --single --base-port "$1"
      "$0" set k v
      "$0" status
      "$0" backup create "$2"
      "$0" export
      """;

  @TempDir private Path directory;

  private final String port = Integer.toString(FreePorts.base());

  private final Map<String, String> variables = new HashMap<>();

  @AfterEach
  void stop() throws Exception {
    TestCluster.run(List.of("stop", "--data-dir", data()));
  }

  private String data() {
    return directory.resolve("data").toString();
  }

  private String done(String... arguments) throws Exception {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--data-dir", data()));
    ProcessBuilder command = Release.THIS.command(all.toArray(String[]::new));
    command.environment().putAll(variables);
    Release.Ran ran = Release.run(command, Duration.ofMinutes(5));
    assertThat(ran.exitCode()).as(ran.output()).isZero();
    return ran.output();
  }

  @Test
  void everyCommandFindsANodeAtTheAddressThatSetGaveIt() throws Exception {
    String backups = directory.resolve("backups").toString();
    String address = "127.0.0.1:" + FreePorts.base();
    String moved = "--set=nodes.n1.grpc=" + address;
    done("start", "--single", "--base-port", port, moved);
    done("set", "k", "kept");

    assertThat(done("status")).contains("all members answer");
    assertThat(done("upgrade")).contains(address);
    done("backup", "create", backups);
    done("stop");
    variables.put("FLOTILLA_NODES_N1_GRPC", "127.0.0.1:" + FreePorts.base());
    done("start", "--single", "--base-port", port, moved, "--fresh", "--restore", backups);

    assertThat(done("get", "k")).contains("kept");
    assertThat(done("status")).contains("all members answer");
  }

  @Test
  void startNamesTheSettingsThatHaveNoEffect() throws Exception {
    done("start", "--single", "--base-port", port);
    Awaitility.await("the cluster has recorded the file's placement")
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            LayoutFile.read(Path.of(data(), "n1"))
                .filter(state -> state.placement().getHasFileSettings())
                .isPresent());
    done("stop");
    variables.putAll(
        Map.of(
            "FLOTILLA_TYPO",
            "1",
            "FLOTILLA_NODE_ZONE",
            "east",
            "OTEL_PROPAGATORS",
            "b3",
            "FLOTILLA_LOG_LEVEL",
            "verbose"));

    assertThat(
            done(
                "start",
                "--single",
                "--base-port",
                port,
                "--set=placement.dead-after=1m",
                "--set=placement.cooldown=10m",
                "--set=limits.key-bytes=8KiB"))
        .contains(
            "FLOTILLA_TYPO",
            "FLOTILLA_NODE_ZONE has no effect",
            "OTEL_PROPAGATORS has no effect",
            "FLOTILLA_LOG_LEVEL has no effect",
            "limits.key-bytes has no effect",
            "flotilla placement set dead-after=1m")
        .doesNotContain("cooldown", "value-bytes");
  }

  @Test
  void aMachineWithOnlyALoopbackInterfaceGetsNoWarning() throws Exception {
    assumeTrue(
        HostTools.attempt("unshare", "--net", "ip", "link", "set", "lo", "up").exit() == 0,
        "no network namespace can be made here");
    ProcessBuilder script = Release.THIS.command(port, directory.resolve("backups").toString());
    script.command().addAll(0, List.of("unshare", "--net", "sh", "-c", ON_LOOPBACK));
    script.environment().put("FLOTILLA_CLUSTER", data());

    Release.Ran ran = Release.run(script, Duration.ofMinutes(5));

    assertThat(ran.exitCode()).as(ran.output()).isZero();
    assertThat(ran.output().lines()).singleElement().asString().endsWith("exported");
  }
}
