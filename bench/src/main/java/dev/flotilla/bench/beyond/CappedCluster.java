package dev.flotilla.bench.beyond;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.server.Loopback;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.Testbed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The cluster of the "beyond" benchmark, whose data is larger than memory: three groups on three
 * nodes, plus a balancer. Each process runs in a separate cgroup that caps its memory.
 */
final class CappedCluster {
  private static final int NODES = 3;
  private static final int BALANCER = 0;
  private static final Duration COMMAND_TIMEOUT = Duration.ofHours(12);

  private final Testbed testbed;
  private final Processes processes;
  private final long memoryBytes;
  private final Path dataDirectory;
  private final Path clusterFile;

  /**
   * Two addresses per process: the HTTP address, followed by a node's gRPC address or the
   * balancer's Redis address.
   */
  private final List<String> addresses;

  /**
   * The running processes by node number. The map is concurrent, because the disk monitoring thread
   * also reads it.
   */
  private final Map<Integer, Process> running = new ConcurrentSkipListMap<>();

  CappedCluster(Testbed testbed, long memoryBytes) throws IOException {
    this.testbed = testbed;
    this.memoryBytes = memoryBytes;
    processes = testbed.newProcesses("beyond");
    dataDirectory = processes.directory().resolve("data");
    clusterFile = dataDirectory.resolve("cluster.yaml");
    // The two extra processes are the balancer and a replacement node.
    addresses = Loopback.addresses(testbed.environment.basePort(), 2 * (NODES + 2));
  }

  /** Starts with empty disks. Without {@code bootstrap}, the nodes wait for a restore. */
  void startEmpty(boolean bootstrap) throws IOException, InterruptedException {
    Files.createDirectory(dataDirectory);
    Files.writeString(
        clusterFile,
        """
        cluster: beyond
        bootstrap: %s
        balancer: {http: "%s", redis: "%s"}
        groups: [%s]
        nodes: [%s]
        """
            .formatted(
                bootstrap,
                http(BALANCER),
                serviceAddress(BALANCER),
                joinForNodes(n ->
                    "{name: g%d, nodes: [%s]}".formatted(n, joinForNodes(CappedCluster::name))),
                joinForNodes(n ->
                    "{name: %s, grpc: \"%s\", http: \"%s\"}"
                        .formatted(name(n), serviceAddress(n), http(n)))));
    startAll();
  }

  private static String joinForNodes(IntFunction<String> item) {
    return IntStream.rangeClosed(1, NODES).mapToObj(item).collect(Collectors.joining(", "));
  }

  void startFrom(Path saved) throws IOException, InterruptedException {
    DataDirectories.copy(saved, dataDirectory);
    startAll();
  }

  /** Stops the cluster, copies its data, and starts it again. */
  void saveTo(Path saved) throws IOException, InterruptedException {
    for (Process process : running.values()) {
      process.destroyForcibly().waitFor();
    }
    running.clear();
    DataDirectories.copy(dataDirectory, saved);
    startAll();
  }

  private void startAll() throws IOException, InterruptedException {
    for (int node = 1; node <= NODES; node++) {
      start(node, "node", name(node));
    }
    start(BALANCER, "balancer");
    for (int node : running.keySet()) {
      await(name(node) + " serves", () -> node == BALANCER || isServing(node));
    }
  }

  private boolean isServing(int node) throws IOException {
    return Files.readString(processes.logFile(name(node))).contains(" serves: ");
  }

  private void start(int node, String... arguments) throws IOException {
    List<String> command = testbed.cgroups.limitMemory(memoryBytes, flotilla(arguments));
    running.put(node, processes.start(name(node), command, testbed.serverVariables()));
  }

  void awaitReady() throws IOException, InterruptedException {
    for (int node : running.keySet()) {
      await(name(node) + " is ready", () -> LocalHttp.isReady(http(node)));
    }
  }

  private void await(String description, Await.Condition condition)
      throws IOException, InterruptedException {
    Await.until(
        description,
        () -> {
          checkAlive();
          return condition.holds();
        });
  }

  /**
   * Kills the last node, deletes its data, and waits until a new node has taken over all of its
   * replicas.
   */
  void replaceNode() throws IOException, InterruptedException {
    int added = NODES + 1;
    start(added, "node", name(added), "--grpc=" + serviceAddress(added), "--http=" + http(added));
    await(
        "the new node is registered",
        () -> isServing(added) && command("nodes").contains(name(added)));
    Objects.requireNonNull(running.remove(NODES)).destroyForcibly().waitFor();
    Processes.deleteTree(dataDirectory.resolve(name(NODES)));
    command("nodes", "remove", name(NODES));
  }

  /** Runs a {@code flotilla} CLI command against this cluster, and returns the output. */
  String command(String... arguments) throws IOException, InterruptedException {
    return processes.run(arguments[0], flotilla(arguments), Map.of(), COMMAND_TIMEOUT);
  }

  private List<String> flotilla(String... arguments) {
    List<String> command = testbed.environment.flotilla(arguments);
    command.add("--cluster=" + clusterFile);
    return command;
  }

  /**
   * Throws if a process has exited. Exit code 137 indicates that the kernel killed the process at
   * its memory limit.
   */
  void checkAlive() throws IOException {
    for (Map.Entry<Integer, Process> each : running.entrySet()) {
      if (!each.getValue().isAlive()) {
        throw new IOException(
            name(each.getKey()) + " has ended with exit code " + each.getValue().exitValue());
      }
    }
  }

  /** Returns the size of the largest node data directory. */
  long diskBytes() throws IOException {
    long largest = 0;
    for (int node : running.keySet()) {
      largest = Math.max(largest, DataDirectories.bytes(dataDirectory.resolve(name(node))));
    }
    return largest;
  }

  /** Returns the ids of all processes, starting with the balancer. */
  List<Long> pids() {
    return running.values().stream().map(Process::pid).toList();
  }

  int redisPort() {
    return SystemDrivers.address(serviceAddress(BALANCER)).getPort();
  }

  void discard() throws IOException {
    testbed.discard(processes);
  }

  private static String name(int node) {
    return node == BALANCER ? "balancer" : "n" + node;
  }

  private String http(int node) {
    return addresses.get(2 * node);
  }

  private String serviceAddress(int node) {
    return addresses.get(2 * node + 1);
  }
}
