package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.health.HealthSummary;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Node processes and a balancer, as an operator watches them while nodes are sick. */
final class WatchedCluster implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 30_000;

  final ClusterNetwork network;
  final String balancerAddress;
  private final List<ServerProcess> nodes = new ArrayList<>();
  private final Path logs;
  private final ServerProcess balancer;
  private final SuiteAdmin admin;

  /**
   * @param groups the nodes of g1, g2 and so on, each as in {@code n1, n2, n3}
   */
  private WatchedCluster(Path directory, int size, List<String> groups) throws IOException {
    network = Namespaces.orLoopback(size);
    balancerAddress = "127.0.0.1:" + network.balancerPort();
    logs = directory.resolve("logs");
    Path config = directory.resolve("flotilla.yaml");
    StringBuilder yaml = new StringBuilder("bootstrap: true\ncluster: " + FaultedCluster.NAME);
    yaml.append(SuiteSecurity.ON ? "\ntls: tls" : "\ninsecure: true");
    yaml.append("\ndata-dir: " + directory + "\nbalancer: {http: \"" + balancerAddress + "\"}");
    yaml.append("\ngroups:");
    for (int group = 1; group <= groups.size(); group++) {
      yaml.append("\n  - {name: g" + group + ", nodes: [" + groups.get(group - 1) + "]}");
    }
    yaml.append("\nnodes:");
    for (int node = 1; node <= size; node++) {
      String name = "n" + node;
      String http = network.address(node) + ":" + network.httpPort(node);
      yaml.append("\n  - {name: %s, grpc: \"%s\", http: \"%s\"}".formatted(name, grpc(node), http));
      List<String> arguments = List.of("node", "--config", config.toString(), "--name", name);
      nodes.add(
          new ServerProcess(
              name, network.inside(node), arguments, directory.resolve(name + ".out")));
    }
    Files.writeString(config, yaml + "\n");
    SuiteSecurity.useCertificates(config);
    admin = new SuiteAdmin();
    List<String> arguments = List.of("balancer", "--config", config.toString());
    balancer =
        new ServerProcess("balancer", List.of(), arguments, directory.resolve("balancer.out"));
  }

  static WatchedCluster start(Path directory, int size, List<String> groups) throws IOException {
    WatchedCluster cluster = new WatchedCluster(directory, size, groups);
    try {
      cluster.nodes.forEach(ServerProcess::start);
      cluster.balancer.start();
      Awaitility.await("a cluster in " + directory)
          .atMost(Duration.ofMinutes(4))
          .pollInterval(Duration.ofMillis(250))
          .until(() -> cluster.admin.page(cluster.balancerAddress, "/readyz").isPresent());
      SuiteSecurity.enableAccess();
      Awaitility.await("every node hears the balancer")
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofMillis(250))
          .until(() ->
              cluster.view(cluster.ids()).nodes().stream()
                  .allMatch(node -> node.status().getHealth().getBalancersCount() > 0));
      return cluster;
    } catch (RuntimeException | AssertionError e) {
      cluster.close();
      throw e;
    }
  }

  private String grpc(int node) {
    return network.address(node) + ":" + network.grpcPort(node);
  }

  List<Integer> ids() {
    return IntStream.rangeClosed(1, nodes.size()).boxed().toList();
  }

  ServerProcess node(int id) {
    return nodes.get(id - 1);
  }

  /** Asks these nodes directly. */
  ClusterView view(List<Integer> ids) {
    return admin.view(ids.stream().map(this::grpc).toList(), false);
  }

  /** The leader of a group, if it is among these nodes. */
  Optional<Integer> leader(String group, List<Integer> among) {
    return SuiteAdmin.leader(view(among), group).map(leader -> leader.node().id());
  }

  /** What {@code flotilla nodes} shows. */
  Overview overview() throws IOException {
    return Json.MAPPER.readValue(call("GET", "/api/nodes", ""), Overview.class);
  }

  HealthSummary health(int node) throws IOException {
    return Objects.requireNonNull(overview().nodes().get(node - 1).health());
  }

  /** What {@code flotilla status} shows through the balancer. */
  List<String> findings() throws IOException {
    return Json.MAPPER
        .readTree(call("GET", "/api/status", ""))
        .path("findings")
        .valueStream()
        .map(finding -> finding.path("text").asString())
        .toList();
  }

  /** As {@code flotilla placement set}. */
  void set(Map<String, String> settings) throws IOException {
    call("POST", "/api/placement", Json.MAPPER.writeValueAsString(settings));
  }

  private String call(String method, String path, String body) throws IOException {
    try (PlainHttp http = new PlainHttp(balancerAddress)) {
      Map<String, String> headers = Map.of("Content-Type", "application/json");
      PlainHttp.Answer answer =
          http.send(method, path, headers, body.getBytes(StandardCharsets.UTF_8), TIMEOUT_MILLIS);
      if (answer.status() != 200) {
        throw new IOException(path + ": " + answer);
      }
      return answer.body();
    }
  }

  /** The lines with this text in the logs of all nodes. */
  List<String> logged(String text) {
    assertThat(nodes).allMatch(ServerProcess::isAlive);
    return nodes.stream()
        .flatMap(node -> HostTools.read(logs.resolve(node.name() + ".log")).lines())
        .filter(line -> line.contains(text))
        .sorted()
        .toList();
  }

  @Override
  public void close() {
    Stream.concat(Stream.of(balancer), nodes.stream())
        .filter(ServerProcess::isAlive)
        .forEach(ServerProcess::kill);
    admin.close();
    network.close();
  }
}
