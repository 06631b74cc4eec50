package dev.flotilla.bench.large;

import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.ControlGroups;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.server.Loopback;
import dev.flotilla.bench.server.ProcessUsage;
import dev.flotilla.bench.server.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A benchmark cluster of one group and a balancer, whose processes are started individually as they
 * would be on separate servers. Resource usage is accumulated across restarts.
 */
final class MeteredCluster {
  /** The maximum number of nodes that may join later. */
  static final int MAX_NEW_NODES = 2;

  private static final int BALANCER = 0;
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration COMMAND_TIMEOUT = Duration.ofHours(2);

  private final BenchEnvironment environment;
  private final Processes processes;
  private final int replicas;
  private final int memoryMib;
  private final @Nullable ControlGroups cgroups;
  private final Path clusterFile;

  /** Two addresses per process: HTTP followed by gRPC. */
  private final List<String> addresses;

  /** The running processes by node number. */
  private final Map<Integer, Process> running = new LinkedHashMap<>();

  private ProcessUsage killedNodesUsage = ProcessUsage.NONE;
  private ProcessUsage killedBalancersUsage = ProcessUsage.NONE;

  MeteredCluster(
      BenchEnvironment environment,
      Processes processes,
      int replicas,
      int memoryMib,
      @Nullable ControlGroups cgroups)
      throws IOException {
    this.environment = environment;
    this.processes = processes;
    this.replicas = replicas;
    this.memoryMib = memoryMib;
    this.cgroups = cgroups;
    addresses = Loopback.addresses(environment.basePort(), 2 * (1 + replicas + MAX_NEW_NODES));
    clusterFile = Files.writeString(processes.directory().resolve("cluster.yaml"), configuration());
  }

  /**
   * Returns the cluster's configuration file. Automatic placement is paused, so that the only
   * replica copies are those being measured.
   */
  private String configuration() {
    List<Integer> nodes = IntStream.rangeClosed(1, replicas).boxed().toList();
    return """
    cluster: large
    bootstrap: true
    placement: {paused: true}
    balancer: {http: "%s"}
    groups: [{name: g1, nodes: [%s]}]
    nodes: [%s]
    """
        .formatted(
            balancer(),
            nodes.stream().map(MeteredCluster::name).collect(Collectors.joining(", ")),
            nodes.stream()
                .map(n ->
                    "{name: %s, grpc: \"%s\", http: \"%s\"}".formatted(name(n), grpc(n), http(n)))
                .collect(Collectors.joining(", ")));
  }

  static String name(int node) {
    return node == BALANCER ? "balancer" : "n" + node;
  }

  String balancer() {
    return http(BALANCER);
  }

  private String http(int node) {
    return addresses.get(2 * node);
  }

  String grpc(int node) {
    return addresses.get(2 * node + 1);
  }

  /** Starts the initial nodes and the balancer, and waits until all are ready. */
  void start() throws IOException, InterruptedException {
    start(BALANCER, "balancer");
    for (int node = 1; node <= replicas; node++) {
      start(node, "node", name(node));
    }
    for (int node : running.keySet()) {
      await(name(node) + " is ready", () -> LocalHttp.isReady(http(node)));
    }
  }

  /** Starts a node with an empty disk that waits to be added to the group. */
  void startNew(int node) throws IOException, InterruptedException {
    start(node, "node", name(node), "--join=g1", "--grpc=" + grpc(node), "--http=" + http(node));
    Path log = processes.logFile(name(node));
    await(name(node) + " serves", () -> Files.readString(log).contains(" serves: "));
  }

  private void start(int node, String... arguments) throws IOException {
    List<String> command = environment.flotilla(arguments);
    command.addAll(List.of("--cluster=" + clusterFile, "--memory=" + memoryMib + "MiB"));
    running.put(
        node,
        processes.start(
            name(node),
            cgroups == null ? command : cgroups.limitMemory((long) memoryMib << 20, command),
            Map.of()));
  }

  private void await(String description, Await.Condition condition)
      throws IOException, InterruptedException {
    Await.until(
        description,
        START_TIMEOUT,
        () -> {
          checkAlive();
          return condition.holds();
        });
  }

  /** Waits until all nodes have applied the same entries, and compares their state hashes. */
  void awaitSameState() throws IOException, InterruptedException {
    await(
        "all replicas have applied the same entries",
        () -> {
          Set<Long> indexes = new HashSet<>();
          Set<String> hashes = new HashSet<>();
          for (int node : running.keySet()) {
            if (node != BALANCER) {
              JsonNode replica = LocalHttp.replicaStatus(http(node));
              indexes.add(replica.required("appliedIndex").asLong());
              hashes.add(replica.required("stateHash").asString(""));
            }
          }
          if (indexes.size() == 1 && (hashes.size() > 1 || hashes.contains(""))) {
            throw new IOException("the replicas have the state hashes " + hashes);
          }
          return indexes.size() == 1;
        });
  }

  /** Runs a {@code flotilla} CLI command against this cluster. */
  void command(String... arguments) throws IOException, InterruptedException {
    List<String> command = environment.flotilla(arguments);
    command.add("--cluster=" + clusterFile);
    processes.run(arguments[0], command, Map.of(), COMMAND_TIMEOUT);
  }

  /** Kills all processes, so that the nodes have to recover from their logs. */
  void killAll() throws IOException, InterruptedException {
    for (int node : new ArrayList<>(running.keySet())) {
      kill(node);
    }
  }

  void kill(int node) throws IOException, InterruptedException {
    Process process = Objects.requireNonNull(running.get(node));
    ProcessUsage used = ProcessUsage.of(process.pid());
    checkAlive();
    if (node == BALANCER) {
      killedBalancersUsage = killedBalancersUsage.plus(used);
    } else {
      killedNodesUsage = killedNodesUsage.plus(used);
    }
    running.remove(node);
    process.destroyForcibly().waitFor();
  }

  /**
   * Throws if a process has exited unexpectedly. Exit code 137 indicates that the kernel killed the
   * process at its memory limit.
   */
  void checkAlive() throws IOException {
    for (Map.Entry<Integer, Process> each : running.entrySet()) {
      if (!each.getValue().isAlive()) {
        throw new IOException(
            name(each.getKey()) + " has ended with exit code " + each.getValue().exitValue());
      }
    }
  }

  ProcessUsage usageOfNodes() {
    return killedNodesUsage.plus(usage(/* ofBalancer= */ false));
  }

  ProcessUsage usageOfBalancer() {
    return killedBalancersUsage.plus(usage(/* ofBalancer= */ true));
  }

  private ProcessUsage usage(boolean ofBalancer) {
    return ProcessUsage.of(
        running.entrySet().stream()
            .filter(each -> (each.getKey() == BALANCER) == ofBalancer)
            .map(each -> each.getValue().pid())
            .toList());
  }
}
