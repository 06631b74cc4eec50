package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.protocol.RespConnection;
import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.FlotillaStarter;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.server.Loopback;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.bench.testbed.Testbed.Kind;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Starts the Redis-compatible servers of the benchmarks. The load is sent to each system's first
 * address.
 */
public final class RedisServers {
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  private RedisServers() {}

  /**
   * A Valkey primary with two replicas, all of which sync their append-only files before they
   * reply.
   */
  record Valkey(String program) implements ServerStarter {
    @Override
    public String version(BenchEnvironment environment) throws IOException, InterruptedException {
      return versionOf(program, "VALKEY_SERVER");
    }

    @Override
    public Servers start(BenchEnvironment environment, Processes processes)
        throws IOException, InterruptedException {
      List<String> addresses =
          Loopback.addresses(environment.basePort() + Kind.VALKEY.portOffset, 3);
      int primary = port(addresses.getFirst());
      List<Long> pids = new ArrayList<>();
      for (String address : addresses) {
        List<String> options = new ArrayList<>(List.of("--save", "", "--appendonly", "yes"));
        options.addAll(List.of("--appendfsync", "always", "--repl-diskless-sync-delay", "0"));
        if (!pids.isEmpty()) {
          options.addAll(List.of("--replicaof", "127.0.0.1", "" + primary));
        }
        pids.add(launch(processes, List.of(), program, port(address), options));
      }
      try (RespConnection connection = new RespConnection(primary)) {
        Await.until(
            "Valkey's replicas sync its writes",
            TIMEOUT,
            () -> {
              connection.callOrThrow("SET", "bench-first", "");
              return connection.callOrThrow("WAITAOF", "1", "2", "200").equals("1 2");
            });
      }
      return new Servers("", addresses, pids);
    }
  }

  /**
   * A single Kvrocks server that syncs its WAL before it replies.
   *
   * @param wrapper a command prefix through which the program is run; may be empty
   */
  public record Kvrocks(String program, List<String> wrapper, List<String> options)
      implements ServerStarter {
    public Kvrocks(String program) {
      this(program, List.of(), List.of());
    }

    @Override
    public String version(BenchEnvironment environment) throws IOException, InterruptedException {
      return versionOf(program, "KVROCKS");
    }

    @Override
    public Servers start(BenchEnvironment environment, Processes processes)
        throws IOException, InterruptedException {
      List<String> addresses =
          Loopback.addresses(environment.basePort() + Kind.KVROCKS.portOffset, 1);
      int port = port(addresses.getFirst());
      String sync = "rocksdb.write_options.sync";
      List<String> all = new ArrayList<>(List.of("--" + sync, "yes", "--log-dir", "stdout"));
      all.addAll(options);
      long pid = launch(processes, wrapper, program, port, all);
      if (!call(port, "CONFIG", "GET", sync).endsWith(" yes")) {
        throw new IOException("Kvrocks does not sync its writes");
      }
      return new Servers("", addresses, List.of(pid));
    }
  }

  /**
   * An additional balancer for the Flotilla cluster in the directory {@code data}.
   *
   * @param kind the balancer's role in the benchmark, which determines its ports
   * @param closesStalePort whether to disable the cluster's Redis port for stale reads in this
   *     balancer
   */
  record SecondBalancer(
      Kind kind, Path data, Map<String, String> variables, boolean closesStalePort)
      implements ServerStarter {
    @Override
    public String version(BenchEnvironment environment) {
      return "";
    }

    @Override
    public Servers start(BenchEnvironment environment, Processes processes)
        throws IOException, InterruptedException {
      List<String> addresses = Loopback.addresses(environment.basePort() + kind.portOffset, 2);
      Process balancer = spawn(environment, processes, addresses);
      awaitReady(balancer, "the second balancer", () -> LocalHttp.isReady(addresses.getLast()));
      return new Servers("", addresses, List.of(balancer.pid()));
    }

    /** Starts the process on a Redis and an HTTP address, without waiting for it. */
    Process spawn(BenchEnvironment environment, Processes processes, List<String> addresses)
        throws IOException {
      List<String> command =
          environment.flotilla(
              "balancer",
              "--cluster=" + data,
              "--set=balancer.etcd=",
              "--set=balancer.redis=" + addresses.getFirst(),
              "--set=balancer.http=" + addresses.getLast());
      if (closesStalePort) {
        command.add("--set=balancer.redis-stale=");
      }
      return processes.start("balancer", command, variables);
    }
  }

  /** An existing {@code flotilla up --processes} cluster, which the user starts and stops. */
  record ExistingCluster(Path data) implements ServerStarter {
    @Override
    public String version(BenchEnvironment environment) {
      return "";
    }

    @Override
    public Servers start(BenchEnvironment environment, Processes processes) throws IOException {
      Servers servers = FlotillaStarter.servers(data);
      if (servers.pids().stream().anyMatch(pid -> ProcessHandle.of(pid).isEmpty())) {
        throw new IOException("the cluster in " + data + " does not run");
      }
      // If the cluster was started without --processes, all its servers have the same pid.
      return new Servers(
          servers.cluster(), servers.addresses(), servers.pids().stream().distinct().toList());
    }
  }

  private static String versionOf(String program, String variable)
      throws IOException, InterruptedException {
    String line;
    try {
      line = Loopback.firstOutputLine(/* debianPackage= */ "", program, "--version");
    } catch (IOException e) {
      throw new IOException(
          "%s is left out: put it on the PATH, or name it in the variable %s"
              .formatted(Path.of(program).getFileName(), variable),
          e);
    }
    Matcher number = Pattern.compile("\\d+(\\.\\d+)+").matcher(line);
    return number.find() ? number.group() : line;
  }

  static long launch(
      Processes processes, List<String> wrapper, String program, int port, List<String> options)
      throws IOException, InterruptedException {
    Path data = Files.createDirectory(processes.directory().resolve("data-" + port));
    List<String> command = new ArrayList<>(wrapper);
    command.addAll(List.of(program, "--bind", "127.0.0.1"));
    command.addAll(List.of("--port", "" + port, "--dir", data.toString()));
    command.addAll(options);
    Process server = processes.start("server-" + port, command, Map.of());
    // Check the process id, so that an unrelated server on the same port never receives load.
    awaitReady(
        server,
        program,
        () -> {
          try {
            return info(port, "server", "process_id").equals("" + server.pid());
          } catch (ConnectException e) {
            return false;
          }
        });
    return server.pid();
  }

  static void awaitReady(Process process, String name, Await.Condition isReady)
      throws IOException, InterruptedException {
    Await.until(
        name + " is ready",
        TIMEOUT,
        () -> {
          if (!process.isAlive()) {
            throw new IOException(name + " did not start");
          }
          return isReady.holds();
        });
  }

  static int port(String address) {
    return SystemDrivers.address(address).getPort();
  }

  static String call(int port, String... command) throws IOException {
    try (RespConnection connection = new RespConnection(port)) {
      return connection.callOrThrow(command);
    }
  }

  /** Returns a field of the INFO reply, or an empty string if the field is missing. */
  static String info(int port, String section, String field) throws IOException {
    return call(port, "INFO", section)
        .lines()
        .filter(line -> line.startsWith(field + ":"))
        .map(line -> line.substring(field.length() + 1))
        .findFirst()
        .orElse("");
  }
}
