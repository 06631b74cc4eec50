package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.json.Json;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Real processes go from each earlier release to this one by {@code flotilla restart}, under load
 * from the old client and the new one. No request may fail.
 */
final class RollingUpgradeIT {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final List<String> CLIENTS = List.of("old", "new");

  @TempDir Path temp;
  private final int base = FreePorts.base();
  private NamedProcesses processes;
  private String file;
  private ServiceManager services;
  private final AtomicInteger questions = new AtomicInteger();
  private final AtomicInteger stopsAsLeader = new AtomicInteger();

  /** What a node runs after its next restart. */
  private volatile Release installed = Release.THIS;

  @BeforeEach
  void writeFile() throws IOException {
    processes = new NamedProcesses(temp);
    services = new ServiceManager(this::restart);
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
    services.close();
    processes.close();
  }

  @Test
  void fromRelease02ForwardBackForwardAndFinalize() throws Exception {
    Release old = Release.ofFormat3();
    startCluster(old);

    installed = Release.THIS;
    roll("n1");
    assertThat(run(1, "upgrade", "finalize"))
        .contains("n2 runs release 0.2", "Nothing was changed");
    roll("n2,n3");
    assertRunning("3");
    // What 0.2 can do works before finalizing, and leaves nothing that 0.2 cannot open.
    run(0, "groups", "add", "g2");
    assertThat(run(1, "upgrade", "finalize")).contains("the balancer at", "release 0.2", "--force");
    restartBalancer();

    installed = old;
    rollByTwoOperators();
    assertRunning("3");
    // On Kubernetes, the balancers are upgraded before the nodes.
    awaitBalancer();
    run(0, "status");

    installed = Release.THIS;
    restartByHand("n1");
    roll("n2,n3");
    Awaitility.await("only the new balancer is there")
        .atMost(NamedProcesses.PATIENCE)
        .until(
            this::report,
            found -> found.path("obstacles").isEmpty() && found.path("balancers").size() == 1);
    finalizeUpgrade();

    // The jar of 0.2 follows slots in a cluster of this release.
    run(0, "groups", "remove", "g2");
    assertLoadGoesOn();
    for (String client : CLIENTS) {
      assertThat(processes.ask(client, "stop")).as(client).isEqualTo("ok");
    }
    assertEndsWholeAndRefuses(old);
  }

  @Test
  void fromRelease01ForwardFinalizeAndAddAGroup() throws Exception {
    Release old = Release.ofFormat2();
    startCluster(old);

    installed = Release.THIS;
    if (Boolean.getBoolean("flotilla.upgrade.back")) {
      roll("n1,n2,n3");
      installed = old;
      roll("n1,n2,n3");
      installed = Release.THIS;
    }
    restartBalancer();
    assertThat(run(0, "restart", "--rolling", "--exec", services.command())).contains("All 3");
    assertRunning("2");

    assertThat(run(1, "groups", "add", "g2")).contains("flotilla upgrade finalize");
    String founded = Files.readString(Path.of(file));
    Files.writeString(Path.of(file), founded.replace("weight: 1", "weight: 2"));
    assertThat(run(1, "upgrade", "finalize", "--force")).contains("weights");
    Files.writeString(Path.of(file), founded);
    finalizeUpgrade("--force");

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
    assertEndsWholeAndRefuses(old);
  }

  private void startCluster(Release old) throws Exception {
    for (String node : NODES) {
      processes.start(node, old.command("node", node, "-c", file));
    }
    processes.start("balancer", old.command("balancer", "-c", file));
    assertThat(old.run("init", "-c", file, "--timeout", "2m").exitCode()).isZero();
    startClient("old", old);
    startClient("new", Release.THIS);
    assertLoadGoesOn();
  }

  private void restartBalancer() throws Exception {
    processes.stop("balancer");
    processes.start("balancer", Release.THIS.command("balancer", "-c", file));
  }

  private void awaitBalancer() {
    Awaitility.await("the balancer serves")
        .atMost(NamedProcesses.PATIENCE)
        .untilAsserted(() -> assertThat(run(0, "groups")).contains("g2"));
    run(0, "set", "through", "the balancer");
  }

  private void roll(String nodes) {
    run(0, "restart", "--rolling", "--nodes", nodes, "--exec", services.command());
  }

  private void rollByTwoOperators() {
    CompletableFuture<Void> other = CompletableFuture.runAsync(() -> roll("n1"));
    roll("n2,n3");
    other.join();
  }

  /** As {@code rollout.sh} and the systemd unit do. */
  private void restartByHand(String node) throws Exception {
    run(0, "restart", "begin", node);
    assertThat(attempt("restart", "check", "n2").out()).contains("restarts " + node);
    assertThat(run(5, "restart", "begin", "n2", "--timeout", "1ms")).contains("restarts " + node);
    assertThat(run(5, "restart", "end", node, "--timeout", "1ms")).contains("its old process");
    restart(node);
    run(0, "restart", "end", node);
  }

  private void assertRunning(String format) throws Exception {
    String version = installed.version();
    JsonNode nodes = report().path("nodes");
    assertThat(nodes.findValuesAsString("version")).containsExactly(version, version, version);
    assertThat(nodes.findValuesAsString("format")).containsOnly(format);
  }

  private void finalizeUpgrade(String... options) throws Exception {
    String[] command =
        Stream.concat(Stream.of("upgrade", "finalize"), Stream.of(options)).toArray(String[]::new);
    assertThat(run(0, command)).contains("Finalized");
    assertThat(run(0, command)).contains("already");
    assertRunning("4");
    assertThat(report().path("level").asInt()).isEqualTo(4);
    assertLoadGoesOn();
  }

  private void assertEndsWholeAndRefuses(Release old) throws Exception {
    run(0, "verify", "--timeout", "2m");
    processes.stop("n1");
    var before = RecordedData.checksums(temp.resolve("n1"));
    assertThat(old.run("node", "n1", "-c", file).output()).contains("keep this folder");
    assertThat(RecordedData.checksums(temp.resolve("n1"))).isEqualTo(before);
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

  /** What the operator's command does. It does not wait for the new process. */
  private void restart(String node) throws Exception {
    JsonNode replicas = Json.MAPPER.readTree(attempt("status", "-o", "json").out()).path("nodes");
    assertThat(replicas.size()).isGreaterThanOrEqualTo(9);
    assertThat(replicas)
        .as("before %s stops, every replica answers", node)
        .allMatch(replica -> replica.path("term").asLong(0) > 0);
    boolean leads =
        replicas
            .valueStream()
            .anyMatch(replica ->
                replica.path("node").asString().equals(node)
                    && replica.path("role").asString().equals("LEADER"));
    // An election may give a leadership back. Without the hand-over, most nodes would stop as one.
    assertThat(stopsAsLeader.addAndGet(leads ? 1 : 0))
        .as("nodes that stopped as a leader")
        .isLessThan(3);
    processes.stop(node);
    assertLoadGoesOn();
    processes.start(node, installed.command("node", node, "-c", file));
  }

  private void assertLoadGoesOn() throws IOException {
    for (String client : CLIENTS) {
      assertThat(processes.ask(client, "progress " + questions.getAndIncrement()))
          .as(client)
          .isEqualTo("ok");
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
