package dev.flotilla.bench.server;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Starts the servers of a competing system that is configured entirely by command-line arguments.
 */
public abstract sealed class CompetitorServers implements ServerStarter {
  /**
   * The environment variables that Flotilla's start script also sets, to keep the comparison fair.
   */
  private static final Map<String, String> VARIABLES =
      Map.of("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1");

  private final int count;
  private final int portOffset;

  /**
   * Creates a starter for {@code count} servers, whose ports begin at the base port plus {@code
   * portOffset}.
   */
  private CompetitorServers(int count, int portOffset) {
    this.count = count;
    this.portOffset = portOffset;
  }

  /**
   * Returns the command line of one server.
   *
   * @param index the server's zero-based index
   * @param directory the server's data directory
   * @param addresses the addresses of all servers
   */
  abstract List<String> command(
      BenchEnvironment environment, int index, String directory, List<String> addresses)
      throws IOException;

  @Override
  public Servers start(BenchEnvironment environment, Processes processes) throws IOException {
    List<String> addresses = Loopback.addresses(environment.basePort() + portOffset, count);
    List<Long> pids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String directory = processes.directory().resolve("n" + i).toString();
      List<String> command = command(environment, i, directory, addresses);
      pids.add(processes.start("n" + i, command, VARIABLES).pid());
    }
    // These systems need no cluster id.
    return new Servers("", addresses, pids);
  }

  /**
   * A three-member etcd cluster with default settings, except for the storage quota and logging.
   * Writes are synced before they are acknowledged, and reads are linearizable.
   */
  public static final class Etcd extends CompetitorServers {
    private static final int MEMBERS = 3;
    private static final int PEER_PORT_OFFSET = 110;

    // etcd keeps all revisions until compaction, so a run can exceed the default quota of 2 GiB.
    private static final long QUOTA_BYTES = 8L << 30;

    public Etcd() {
      super(MEMBERS, 100);
    }

    @Override
    public String version(BenchEnvironment environment) throws IOException, InterruptedException {
      // The first argument is the Debian package to suggest if the program is missing.
      return Loopback.firstOutputLine("etcd-server", "etcd", "--version")
          .replace("etcd Version: ", "");
    }

    @Override
    List<String> command(
        BenchEnvironment environment, int index, String directory, List<String> addresses) {
      String client = "http://" + addresses.get(index);
      return List.of(
          "etcd",
          "--name=n" + index,
          "--data-dir=" + directory,
          "--listen-client-urls=" + client,
          "--advertise-client-urls=" + client,
          "--listen-peer-urls=" + peer(environment, index),
          "--initial-advertise-peer-urls=" + peer(environment, index),
          "--initial-cluster="
              + IntStream.range(0, MEMBERS)
                  .mapToObj(i -> "n" + i + "=" + peer(environment, i))
                  .collect(Collectors.joining(",")),
          "--initial-cluster-state=new",
          "--initial-cluster-token=compare",
          "--quota-backend-bytes=" + QUOTA_BYTES,
          "--logger=zap",
          "--log-level=error");
    }

    private static String peer(BenchEnvironment environment, int index) {
      return "http://" + Loopback.HOST + ":" + (environment.basePort() + PEER_PORT_OFFSET + index);
    }
  }

  /** Three servers of a Java system that has its own build under {@code bench/compare}. */
  public static final class Java extends CompetitorServers {
    public static final Java RHEAKV =
        new Java(
            "rheakv", "dev.flotilla.bench.compare.rheakv.RheaKvServer", "jraft-rheakv-core", 210);

    private final String name;
    private final String mainClass;
    private final String artifact;

    /**
     * Creates a starter.
     *
     * @param name the system's directory under {@code bench/compare}
     * @param mainClass the server's main class, whose arguments are a data directory, the server's
     *     zero-based index, and the addresses of all servers
     * @param artifact the Maven artifact whose version is reported as the system's
     */
    public Java(String name, String mainClass, String artifact, int firstPortOffset) {
      super(3, firstPortOffset);
      this.name = name;
      this.mainClass = mainClass;
      this.artifact = artifact;
    }

    @Override
    public String version(BenchEnvironment environment) throws IOException {
      return environment.versionOf(name, artifact);
    }

    @Override
    public String clientClassPath(BenchEnvironment environment) throws IOException {
      return environment.classPathOf(name);
    }

    @Override
    List<String> command(
        BenchEnvironment environment, int index, String directory, List<String> addresses)
        throws IOException {
      List<String> command = environment.serverJvm(environment.classPathOf(name));
      command.addAll(List.of(mainClass, directory, Integer.toString(index)));
      command.addAll(addresses);
      return command;
    }
  }
}
