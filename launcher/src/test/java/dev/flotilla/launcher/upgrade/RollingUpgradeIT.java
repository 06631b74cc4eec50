package dev.flotilla.launcher.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.json.Json;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Real processes go from the release with format 2 to this one, under load from both clients. */
final class RollingUpgradeIT {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final List<String> CLIENTS = List.of("old", "new");

  @TempDir Path temp;
  private final int base = FreePorts.base();
  private NamedProcesses processes;
  private String file;
  private int questions;

  @BeforeEach
  void writeFile() throws IOException {
    processes = new NamedProcesses(temp);
    file = temp.resolve("cluster.yaml").toString();
    // Small limits, so that nodes of one release install snapshots of the other.
    Files.writeString(
        Path.of(file),
        """
        cluster: upgraded
        groups: [{name: g1, weight: 1, nodes: [n1, n2, n3]}, {name: g5, nodes: [n1, n2, n3]}]
        nodes:
          - {name: n1, grpc: "127.0.0.1:%d"}
          - {name: n2, grpc: "127.0.0.1:%d"}
          - {name: n3, grpc: "127.0.0.1:%d"}
        balancer: {http: "127.0.0.1:%d"}
        limits: {compact-entries: 100, keep-bytes: 0B}
        """
            .formatted(base - 1_079, base - 1_078, base - 1_077, base));
  }

  @AfterEach
  void kill() {
    processes.close();
  }

  @Test
  void forwardBackForwardFinalizeAndAddAGroup() throws Exception {
    Release old = Release.ofFormat2();
    for (String node : NODES) {
      processes.start(node, old.command("node", node, "-c", file));
    }
    processes.start("balancer", old.command("balancer", "-c", file));
    assertThat(old.run("init", "-c", file, "--timeout", "2m").exitCode()).isZero();
    startClient("old", old);
    startClient("new", Release.THIS);
    assertLoadGoesOn();

    restart("n1", Release.THIS);
    assertThat(run(1, "upgrade", "finalize"))
        .contains("n2 runs release 0.1", "Nothing was changed");
    restart("n2", Release.THIS);
    restart("n3", Release.THIS);
    for (String node : NODES) {
      restart(node, old);
    }
    for (String node : NODES) {
      restart(node, Release.THIS);
    }

    finalizeUpgrade();
    assertLoadGoesOn();
    assertThat(report().path("oldClients")).isNotEmpty();
    assertThat(run(1, "groups", "add", "g2")).contains("--force");
    assertLoadGoesOn();

    assertThat(processes.ask("old", "stop")).isEqualTo("ok");
    String counted = run(0, "scan", "old", "--values", "-o", "json");
    run(0, "groups", "add", "g2", "--force");
    for (String call : List.of("open-watch", "get", "list", "watch")) {
      assertThat(processes.ask("old", call)).as(call).contains("Exception", "jar");
    }
    assertThat(processes.ask("new", "progress")).isEqualTo("ok");
    assertThat(processes.ask("new", "stop")).isEqualTo("ok");
    assertThat(run(0, "scan", "old", "--values", "-o", "json")).isEqualTo(counted).hasLineCount(40);
    run(0, "verify", "--timeout", "2m");

    processes.stop("n1");
    var before = RecordedData.checksums(temp.resolve("n1"));
    assertThat(old.run("node", "n1", "-c", file).output()).contains("keep this folder");
    assertThat(RecordedData.checksums(temp.resolve("n1"))).isEqualTo(before);
  }

  private void finalizeUpgrade() throws Exception {
    Awaitility.await("the old balancer is noticed")
        .atMost(NamedProcesses.PATIENCE)
        .until(() -> report().path("obstacles").toString().contains("balancer"));
    assertThat(run(1, "upgrade", "finalize")).contains("balancer", "--force");
    processes.stop("balancer");
    processes.start("balancer", Release.THIS.command("balancer", "-c", file));
    Awaitility.await("only the new balancer is there")
        .atMost(NamedProcesses.PATIENCE)
        .until(
            this::report,
            found -> found.path("obstacles").isEmpty() && found.path("balancers").size() == 1);
    assertThat(run(1, "groups", "add", "g2")).contains("flotilla upgrade finalize");

    String founded = Files.readString(Path.of(file));
    Files.writeString(Path.of(file), founded.replace("weight: 1", "weight: 2"));
    assertThat(run(1, "upgrade", "finalize")).contains("weights");
    Files.writeString(Path.of(file), founded);
    assertThat(report().findValuesAsString("format")).containsOnly("2");

    assertThat(run(0, "upgrade", "finalize")).contains("Finalized");
    assertThat(run(0, "upgrade", "finalize")).contains("already");
    assertThat(report().findValuesAsString("format")).containsOnly("4");
    assertThat(report().path("level").asInt()).isEqualTo(4);
  }

  private void startClient(String name, Release release) throws IOException {
    processes.start(
        name,
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx128m",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            release.classPath(),
            "src/test/resources/upgrade/Application.java",
            name,
            "127.0.0.1:" + (base - 1_079)));
  }

  private void restart(String node, Release release) throws Exception {
    processes.stop(node);
    assertLoadGoesOn();
    processes.start(node, release.command("node", node, "-c", file));
    processes.await(node, "serves");
    // As an operator would, before the next node stops.
    Awaitility.await(node + " has caught up")
        .atMost(NamedProcesses.PATIENCE)
        .until(
            () -> Json.MAPPER.readTree(attempt("status", "-o", "json").out()),
            RollingUpgradeIT::isWhole);
  }

  private static boolean isWhole(JsonNode status) {
    return status.path("groupsWithoutLeader").isEmpty()
        && status.path("nodes").size() == 9
        && status
            .path("nodes")
            .valueStream()
            .allMatch(replica ->
                replica.path("leader").isString()
                    && replica.path("lag").asLong(Long.MAX_VALUE) < 50);
  }

  private void assertLoadGoesOn() throws IOException {
    for (String client : CLIENTS) {
      assertThat(processes.ask(client, "progress " + questions++)).as(client).isEqualTo("ok");
    }
  }

  private JsonNode report() {
    return Json.MAPPER.readTree(run(0, "upgrade", "-o", "json"));
  }

  private String run(int exitCode, String... arguments) {
    CommandRun run = new CommandRun();
    assertThat(run.run(withFile(arguments))).as(() -> run.out() + run.err()).isEqualTo(exitCode);
    return exitCode == 0 ? run.out() : run.err();
  }

  private CommandRun attempt(String... arguments) {
    CommandRun run = new CommandRun();
    run.run(withFile(arguments));
    return run;
  }

  private String[] withFile(String... arguments) {
    return Stream.concat(Stream.of(arguments), Stream.of("-c", file)).toArray(String[]::new);
  }
}
