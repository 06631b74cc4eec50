package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.health.HealthSummary;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.Namespaces;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.awaitility.Awaitility;

/**
 * Node processes and a balancer, with the views that an operator uses to monitor unhealthy nodes.
 */
final class WatchedCluster extends ProcessCluster {
  private static final int TIMEOUT_MILLIS = 30_000;

  private WatchedCluster(ClusterBuilder builder) throws IOException {
    super(builder);
  }

  /**
   * Starts the cluster and waits until it is ready.
   *
   * @param groups the nodes of g1, g2 and so on, each in the form {@code n1, n2, n3}
   */
  static WatchedCluster start(Path directory, int size, List<String> groups) throws IOException {
    ClusterBuilder builder =
        ClusterBuilder.in(directory)
            .named(FaultedCluster.NAME)
            .nodes(size)
            .network(Namespaces.orLoopback(size))
            .tls(SuiteSecurity.ON);
    for (int group = 1; group <= groups.size(); group++) {
      builder.group("g" + group, groups.get(group - 1));
    }
    WatchedCluster cluster = new WatchedCluster(builder);
    cluster.startAndAwait(cluster::awaitBalancer);
    return cluster;
  }

  private void awaitBalancer() {
    Awaitility.await("a cluster in " + directory())
        .atMost(Duration.ofMinutes(4))
        .pollInterval(Duration.ofMillis(250))
        .until(() -> admin().page(balancerAddress(), "/readyz").isPresent());
    Awaitility.await("every node hears the balancer")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(250))
        .until(() ->
            view(ids()).nodes().stream()
                .allMatch(node -> node.status().getHealth().getBalancersCount() > 0));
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

  /** Changes placement settings, like {@code flotilla placement set}. */
  void set(Map<String, String> settings) throws IOException {
    call("POST", "/api/placement", Json.MAPPER.writeValueAsString(settings));
  }

  private String call(String method, String path, String body) throws IOException {
    try (PlainHttp http = new PlainHttp(balancerAddress())) {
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
    assertThat(nodes()).allMatch(ServerProcess::isAlive);
    Path logs = config().logDirectory();
    return nodes().stream()
        .flatMap(node -> HostTools.read(logs.resolve(node.name() + ".log")).lines())
        .filter(line -> line.contains(text))
        .sorted()
        .toList();
  }
}
