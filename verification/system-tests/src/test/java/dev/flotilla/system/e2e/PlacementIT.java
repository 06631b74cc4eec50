package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.operations.PlacementReport;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests automatic placement of replicas and leaders with six nodes in three zones, under load. A
 * zone fails and returns, a node fails permanently, and three nodes join.
 */
class PlacementIT {
  /** A generous timeout, because ten JVMs run on a shared machine. */
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final List<String> ZONES = List.of("a", "b", "c");

  @TempDir private Path directory;

  private ProcessCluster cluster;
  private String balancer;

  @AfterEach
  void killAll() {
    cluster.close();
  }

  @Test
  @SuppressWarnings("try") // the clients end before their writes are read back
  void theClusterRepairsAndBalancesItselfWithoutLosingAWrite() throws Exception {
    found();
    try (CheckedTraffic traffic = new CheckedTraffic(balancer).start(2);
        Ledger ledger = new Ledger(balancer)) {
      ledger.start(1, "ledger-");
      serves(traffic, "1 all nodes");

      traffic.phase("2 failover of a zone");
      kill("n3", "n6");
      await("a leader of every group", () -> leadersAreKnown(overview()));
      serves(traffic, "3 without a zone");
      assertThat(run("placement")).contains("n3 does not answer", "waits: it may come back");
      ledger.close();
      ledger.assertNothingIsLost();
      cluster.node(3).start();
      cluster.node(6).start();
      await("the zone is back", () -> overview().nodes().stream().allMatch(Overview.Node::answers));
      await("no step is left", () -> placement().steps().isEmpty());
      assertThat(audit()).as("a zone that comes back needs no repair").doesNotContain("(repair");

      run("placement", "set", "dead-after=3s");
      String dead = group("meta").leader();
      traffic.phase("4 failover of a node");
      kill(dead);
      await("a leader of every group", () -> leadersAreKnown(overview()));
      traffic.phase("5 repair");
      await("the repair", () -> node(dead).groups().isEmpty() && overview().progress().done());
      assertEachGroupHasALiveVoterInEachZone();

      traffic.phase("6 three nodes join");
      run("placement", "set", "dead-after=10m");
      for (int node = 7; node <= 9; node++) {
        String grpc = cluster.grpcAddress(node);
        String http = cluster.httpAddress(node);
        cluster.addNode("--zone", zone(node), "--grpc", grpc, "--http", http).start();
      }
      await("balance", this::isBalanced);
      assertEachGroupHasALiveVoterInEachZone();

      traffic.phase("7 maintenance");
      String paused = group("g1").leader();
      run("nodes", "pause", paused);
      assertThat(node(paused).leaders()).isZero();
      serves(traffic, "8 in the end");

      traffic.close();
      System.out.print(traffic.table("all", _ -> true));
      traffic.assertNothingFailedIn(phase -> !phase.contains("failover"));
      traffic.assertNothingIsLost(balancer);
      ledger.assertNothingIsLost();
      assertThat(audit())
          .contains("(repair: " + dead + " is dead)", "(replicas: ", "(evacuate: " + paused);
    }
  }

  /**
   * Bootstraps five groups and {@code meta}, with three replicas on each node and one voter per
   * group in each zone.
   */
  private void found() throws IOException {
    cluster =
        ClusterBuilder.in(directory)
            .named("placed")
            .unsupervised()
            .nodes(6, ZONES.toArray(String[]::new))
            .group("g1", "n1, n2, n3")
            .group("g2", "n4, n5, n6")
            .group("g3", "n1, n5, n3")
            .group("g4", "n4, n2, n6")
            .group("g5", "n4, n5, n6")
            .with(
                "placement: {paused: true, cooldown: 2s, min-uptime: 2s, recovered-after: 2s,"
                    + " max-disk-percent: 100}")
            .processes();
    balancer = cluster.balancerAddress();
    cluster.startAll();
    await("the balancer", () -> !run("nodes").isEmpty());
    assertThat(overview().nodes()).hasSize(6);
    await("the cluster", () -> leadersAreKnown(overview()) && placement().paused());
    assertThat(run("placement", "resume")).contains("cooldown=2s");
  }

  private static String zone(int node) {
    return ZONES.get((node - 1) % ZONES.size());
  }

  private String[] onCluster(List<String> arguments) {
    List<String> all = new ArrayList<>(arguments);
    all.addAll(List.of("--cluster", cluster.file().toString()));
    return all.toArray(String[]::new);
  }

  private void kill(String... names) {
    ServerProcess.killAll(Stream.of(names).map(cluster::node).toList());
  }

  private String run(String... arguments) {
    CommandRun run = new CommandRun();
    int exitCode = CommandTree.execute(run.terminal, onCluster(List.of(arguments)));
    String printed = String.join(" ", arguments) + ": " + run.out() + run.err();
    assertThat(exitCode).as(printed).isNotEqualTo(ExitCode.USAGE);
    if (exitCode != ExitCode.DONE) {
      throw new IllegalStateException(printed);
    }
    return run.out();
  }

  private void await(String what, Callable<Boolean> condition) throws IOException {
    long beganNanos = System.nanoTime();
    try {
      Awaitility.await(what)
          .atMost(PATIENCE)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(300))
          .ignoreExceptionsInstanceOf(IllegalStateException.class)
          .until(condition);
    } catch (ConditionTimeoutException e) {
      for (ServerProcess process : cluster.processes()) {
        System.out.println(process.name() + ": " + process.printed());
      }
      throw new AssertionError(what + "\n" + run("placement") + run("nodes") + audit(), e);
    }
    System.out.printf("%s: %s ms%n", what, (System.nanoTime() - beganNanos) / 1_000_000);
  }

  private void serves(CheckedTraffic traffic, String phase) throws IOException {
    traffic.phase(phase);
    await("requests, " + phase, () -> traffic.countOf(phase) >= 200);
  }

  private Overview overview() {
    return Json.MAPPER.readValue(run("nodes", "-o", "json"), Overview.class);
  }

  private PlacementReport placement() {
    return Json.MAPPER.readValue(run("placement", "-o", "json"), PlacementReport.class);
  }

  private Overview.Node node(String name) {
    return overview().nodes().stream().filter(it -> it.name().equals(name)).findAny().orElseThrow();
  }

  private Overview.Group group(String name) {
    return Awaitility.await("the leader of " + name)
        .atMost(PATIENCE)
        .until(
            () -> overview().groups().stream().filter(it -> it.name().equals(name)).findAny().get(),
            group -> group.leader() != null);
  }

  private static boolean leadersAreKnown(Overview overview) {
    return overview.groups().stream().allMatch(group -> group.leader() != null);
  }

  private boolean isBalanced() {
    Overview overview = overview();
    List<Overview.Node> live = overview.nodes().stream().filter(Overview.Node::answers).toList();
    return live.size() == 8
        && leadersAreKnown(overview)
        && overview.progress().done()
        && isWithinOne(live, node -> node.groups().size())
        && isWithinOne(live, Overview.Node::leaders)
        && placement().steps().isEmpty();
  }

  private static boolean isWithinOne(List<Overview.Node> nodes, ToIntFunction<Overview.Node> of) {
    IntSummaryStatistics counts = nodes.stream().mapToInt(of).summaryStatistics();
    return counts.getMax() - counts.getMin() <= 1;
  }

  /** Checks the membership in the groups' own logs, not the copy in the metadata group. */
  private void assertEachGroupHasALiveVoterInEachZone() {
    for (var group : Json.MAPPER.readTree(run("members", "-o", "json")).path("groups")) {
      assertThat(group.path("members").findValuesAsString("part"))
          .as(group.toString())
          .isSubsetOf("leader", "voter");
      assertThat(group.path("members").findValuesAsString("node"))
          .allMatch(name -> cluster.node(name).isAlive())
          .map(name -> zone(Integer.parseInt(name.substring(1))))
          .containsExactlyInAnyOrderElementsOf(ZONES);
    }
  }

  /** The planner's lines in the audit logs of all nodes. */
  private String audit() throws IOException {
    StringBuilder lines = new StringBuilder();
    try (Stream<Path> files = Files.walk(directory.resolve("logs"))) {
      for (Path log : files.filter(it -> it.toString().endsWith(".audit.jsonl")).toList()) {
        Files.readAllLines(log).stream()
            .filter(line -> line.contains("planner"))
            .forEach(line -> lines.append(line).append('\n'));
      }
    }
    return lines.toString();
  }
}
