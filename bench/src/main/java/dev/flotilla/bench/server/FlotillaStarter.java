package dev.flotilla.bench.server;

import dev.flotilla.bench.ClusterDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Starts Flotilla with {@code flotilla up --processes}, which supervises three node processes per
 * group and one balancer. The balancer's address comes first in the result.
 *
 * @param portOffset the offset of the balancer's port from the benchmark's base port
 * @param options additional options for {@code flotilla up}
 * @param variables the environment variables of all processes
 */
public record FlotillaStarter(int portOffset, List<String> options, Map<String, String> variables)
    implements ServerStarter {

  /** The name of the cluster's data directory within the processes' working directory. */
  public static final String DATA = "data";

  private static final int DEFAULT_PORT_OFFSET = 300;
  private static final long POLL_MILLIS = 150;
  private static final String PROCESS_NAME = "up";
  // The supervisor prints this once every group has a leader. A client that connects earlier may
  // not discover all groups.
  private static final String READY = "\"ready\":true";

  /**
   * Creates a starter whose groups share no nodes, with the same heap size as the other Java
   * systems that are benchmarked.
   */
  public FlotillaStarter(int groups, int memoryMib) {
    this(
        DEFAULT_PORT_OFFSET,
        List.of("--groups=" + groups),
        Map.of(
            "FLOTILLA_MEMORY",
            memoryMib + "MiB",
            "FLOTILLA_JAVA_OPTS",
            "-Xms%1$s -Xmx%1$s".formatted(BenchEnvironment.SERVER_HEAP)));
  }

  @Override
  public String version(BenchEnvironment environment) throws IOException, InterruptedException {
    // If git is missing, the error message suggests installing the Debian package that the first
    // argument names.
    return Loopback.firstOutputLine(
        "git", "git", "-C", environment.checkout().toString(), "describe", "--always");
  }

  @Override
  public Servers start(BenchEnvironment environment, Processes processes)
      throws IOException, InterruptedException {
    int port = environment.basePort() + portOffset;
    Loopback.checkFree(port);
    Path data = processes.directory().resolve(DATA);
    List<String> command =
        environment.flotilla(
            "up", "--processes", "--base-port=" + port, "--data-dir=" + data, "--output=json");
    command.addAll(options);
    Process supervisor = processes.start(PROCESS_NAME, command, variables);
    Await.until(
        "Flotilla is ready",
        () -> {
          if (supervisor.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
            throw new IOException("Flotilla did not start");
          }
          return Files.readString(processes.logFile(PROCESS_NAME)).contains(READY);
        });
    return servers(data);
  }

  /**
   * Records the groups' leaders, and returns the action that restores them. The benchmark suspends
   * these processes while it measures another system, which causes elections.
   */
  @Override
  public ResumeAction beforePause(Servers servers) {
    return GroupLeaders.of(servers.addresses().subList(1, servers.addresses().size()))::restore;
  }

  /** Returns the addresses and process ids of the cluster that runs in the given data directory. */
  public static Servers servers(Path data) throws IOException {
    ClusterDirectory cluster = ClusterDirectory.read(data);
    List<Long> pids = new ArrayList<>(List.of(cluster.balancer().pid()));
    List<String> addresses = new ArrayList<>(List.of(cluster.balancer().http()));
    for (ClusterDirectory.Node node : cluster.nodes()) {
      pids.add(node.pid());
      addresses.add(node.grpc());
    }
    if (pids.contains(0L)) {
      throw new IOException("a process of Flotilla is down");
    }
    return new Servers(cluster.cluster(), addresses, pids);
  }
}
