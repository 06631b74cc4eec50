package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Three nodes of an earlier release that {@code flotilla restart} takes to other releases, under
 * load from the old client and the new one. No request may fail, and each node hands over its
 * leaderships before it stops.
 */
final class UpgradedCluster extends ProcessCluster {
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final List<String> GROUPS = List.of("g1", "g5", "meta");

  /**
   * A node's leadership of a group in one term. A re-elected node has a new term, and so a
   * different leadership.
   */
  private record Leadership(String node, String group, long term) {}

  private final ServiceManager services = new ServiceManager(this::restart);
  private final Map<String, ClientApplication> clients = new ConcurrentHashMap<>();
  private final Set<Leadership> toHandOver = ConcurrentHashMap.newKeySet();
  private final AtomicInteger questions = new AtomicInteger();

  /** What a node runs after its next restart. */
  private volatile Release installed;

  UpgradedCluster(ClusterBuilder builder, Release old) throws IOException {
    super(
        builder
            .named("upgraded")
            .release(old)
            .unsupervised()
            .withoutBootstrap()
            .group("g1", "n1, n2, n3", "weight: 1")
            .group("g5", "n1, n2, n3")
            // Small limits, so that nodes of one release install snapshots of the other.
            .with("limits: {compact-entries: 100, keep-bytes: 0B}"));
    installed = old;
  }

  /** Bootstraps the cluster with the earlier release, and starts the load. */
  void found() throws IOException, InterruptedException {
    startAll();
    assertThat(installed.run("init", "-c", file().toString(), "--timeout", "2m").exitCode())
        .isZero();
    startLoad("old", installed);
    startLoad("new", Release.THIS);
    assertLoadGoesOn();
  }

  private void startLoad(String name, Release release) throws IOException {
    Path output = directory().resolve(name + ".out");
    clients.put(
        name, new ClientApplication(release, output, "Application.java", name, grpcAddress(1)));
  }

  void assertLoadGoesOn() throws IOException {
    assertAllAnswer("progress " + questions.getAndIncrement());
  }

  void stopLoad() throws IOException {
    assertAllAnswer("stop");
  }

  private void assertAllAnswer(String question) throws IOException {
    for (Map.Entry<String, ClientApplication> client : clients.entrySet()) {
      assertThat(client.getValue().ask(question)).as(client.getKey()).isEqualTo("ok");
    }
  }

  void install(Release release) {
    installed = release;
  }

  void restartBalancer(Release release) {
    balancer().stop();
    balancer().start(release);
  }

  /** Restarts these nodes, or all if none is named, and returns what the command printed. */
  String roll(String... nodes) {
    giveEachNodeALeadership();
    return rollNow(nodes);
  }

  private String rollNow(String... nodes) {
    String command = services.command();
    return nodes.length == 0
        ? run(0, "restart", "--rolling", "--exec", command)
        : run(0, "restart", "--rolling", "--nodes", String.join(",", nodes), "--exec", command);
  }

  void rollByTwoOperators() {
    giveEachNodeALeadership();
    CompletableFuture<String> other = CompletableFuture.supplyAsync(() -> rollNow("n1"));
    rollNow("n2", "n3");
    other.join();
  }

  /**
   * Restarts a node between {@code restart begin} and {@code restart end}, as {@code rollout.sh}
   * and the systemd unit do.
   */
  void restartByHand(String node) throws IOException {
    giveEachNodeALeadership();
    run(0, "restart", "begin", node);
    assertThat(attempt("restart", "check", "n2").out()).contains("restarts " + node);
    assertThat(run(5, "restart", "begin", "n2", "--timeout", "1ms")).contains("restarts " + node);
    assertThat(run(5, "restart", "end", node, "--timeout", "1ms")).contains("its old process");
    restart(node);
    run(0, "restart", "end", node);
  }

  private void giveEachNodeALeadership() {
    for (int id : ids()) {
      makeLeader(GROUPS.get(id - 1), id, PATIENCE);
      toHandOver.addAll(leaderships());
    }
  }

  private List<Leadership> leaderships() {
    return awaitAllAnswer().nodes().stream()
        .flatMap(node ->
            node.status().getReplicasList().stream()
                .filter(replica -> replica.getRole() == Role.ROLE_LEADER)
                .map(replica ->
                    new Leadership(node.name(), replica.getGroupName(), replica.getTerm())))
        .toList();
  }

  /**
   * Restarts a node as the operator's {@code --exec} command would, without waiting for the new
   * process.
   */
  private void restart(String node) throws IOException {
    JsonNode replicas = Json.MAPPER.readTree(attempt("status", "-o", "json").out()).path("nodes");
    assertThat(replicas.size()).isGreaterThanOrEqualTo(9);
    assertThat(replicas)
        .as("before %s stops, every replica answers", node)
        .allMatch(replica -> replica.path("term").asLong(0) > 0);
    List<Leadership> now = leaderships();
    assertThat(now)
        .filteredOn(leadership -> leadership.node().equals(node))
        .as("leaderships that %s has not handed over", node)
        .noneMatch(toHandOver::contains);
    toHandOver.addAll(now);
    node(node).stop();
    assertLoadGoesOn();
    node(node).start(installed);
  }

  /** Every node runs the installed version, and has data of this format. */
  void assertRunning(String format) throws IOException {
    String version = installed.version();
    JsonNode nodes = report().path("nodes");
    assertThat(nodes.findValuesAsString("version")).containsExactly(version, version, version);
    assertThat(nodes.findValuesAsString("format")).containsOnly(format);
  }

  JsonNode report() {
    return Json.MAPPER.readTree(run(0, "upgrade", "-o", "json"));
  }

  /** Runs a command of this build. Returns its output, or its errors if it is to fail. */
  String run(int exitCode, String... arguments) {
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
    return Stream.concat(Stream.of(arguments), Stream.of("-c", file().toString()))
        .toArray(String[]::new);
  }

  @Override
  public void close() {
    services.close();
    clients.values().forEach(ClientApplication::close);
    super.close();
  }
}
