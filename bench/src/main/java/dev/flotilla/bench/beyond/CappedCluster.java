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
 * A benchmark cluster of three groups on three nodes, plus a balancer. Each process runs in a
 * separate cgroup that caps its memory.
 */
final class CappedCluster {
  private static final int NODES = 3;
  private static final int BALANCER = 0;
  private static final Duration COMMAND_LIMIT = Duration.ofHours(12);

  private final Testbed testbed;
  private final Processes processes;
  private final long memoryBytes;
  private final Path folder;
  private final Path file;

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
    processes = testbed.processes("beyond");
    folder = processes.directory().resolve("data");
    file = folder.resolve("cluster.yaml");
    addresses = Loopback.addresses(testbed.environment.basePort(), 2 * (NODES + 2));
  }

  /** Starts with empty disks. Without {@code bootstrap}, the nodes wait for a restore. */
  void startEmpty(boolean bootstrap) throws IOException, InterruptedException {
    Files.createDirectory(folder);
    Files.writeString(
        file,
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
                service(BALANCER),
                list(n -> "{name: g%d, nodes: [%s]}".formatted(n, list(CappedCluster::name))),
                list(n ->
                    "{name: %s, grpc: \"%s\", http: \"%s\"}"
                        .formatted(name(n), service(n), http(n)))));
    startAll();
  }

  private static String list(IntFunction<String> item) {
    return IntStream.rangeClosed(1, NODES).mapToObj(item).collect(Collectors.joining(", "));
  }

  void startFrom(Path saved) throws IOException, InterruptedException {
    DataFolders.copy(saved, folder);
    startAll();
  }

  /** Stops the cluster, copies its data, and starts it again. */
  void saveTo(Path saved) throws IOException, InterruptedException {
    for (Process process : running.values()) {
      process.destroyForcibly().waitFor();
    }
    running.clear();
    DataFolders.copy(folder, saved);
    startAll();
  }

  private void startAll() throws IOException, InterruptedException {
    for (int node = 1; node <= NODES; node++) {
      start(node, "node", name(node));
    }
    start(BALANCER, "balancer");
    for (int node : running.keySet()) {
      await(name(node) + " serves", () -> node == BALANCER || serves(node));
    }
  }

  private boolean serves(int node) throws IOException {
    return Files.readString(processes.log(name(node))).contains(" serves: ");
  }

  private void start(int node, String... arguments) throws IOException {
    List<String> command = testbed.limits.limitMemory(memoryBytes, flotilla(arguments));
    running.put(node, processes.start(name(node), command, testbed.variables()));
  }

  void awaitReady() throws IOException, InterruptedException {
    for (int node : running.keySet()) {
      await(name(node) + " is ready", () -> LocalHttp.isReady(http(node)));
    }
  }

  private void await(String what, Await.Condition condition)
      throws IOException, InterruptedException {
    Await.until(
        what,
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
    start(added, "node", name(added), "--grpc=" + service(added), "--http=" + http(added));
    await(
        "the new node is registered",
        () -> serves(added) && command("nodes").contains(name(added)));
    Objects.requireNonNull(running.remove(NODES)).destroyForcibly().waitFor();
    Processes.deleteTree(folder.resolve(name(NODES)));
    command("nodes", "remove", name(NODES));
  }

  /** Runs a {@code flotilla} CLI command against this cluster, and returns the output. */
  String command(String... arguments) throws IOException, InterruptedException {
    return processes.run(arguments[0], flotilla(arguments), Map.of(), COMMAND_LIMIT);
  }

  private List<String> flotilla(String... arguments) {
    List<String> command = testbed.environment.flotilla(arguments);
    command.add("--cluster=" + file);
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
      largest = Math.max(largest, DataFolders.bytes(folder.resolve(name(node))));
    }
    return largest;
  }

  /** Returns the ids of all processes, starting with the balancer. */
  List<Long> pids() {
    return running.values().stream().map(Process::pid).toList();
  }

  int redisPort() {
    return SystemDrivers.address(service(BALANCER)).getPort();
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

  private String service(int node) {
    return addresses.get(2 * node + 1);
  }
}
