package dev.flotilla.bench.jobs;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.Loopback;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.server.ServerStarter;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Starts a PostgreSQL primary and one synchronous standby, and connects db-scheduler to them. */
final class PostgresStarter implements ServerStarter {
  private static final String PROJECT = "db-scheduler";
  private static final String CLIENT = "dev.flotilla.bench.compare.dbscheduler.DbSchedulerShop";
  private static final int PORT_OFFSET = 240;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** PostgreSQL refuses to run as root, so root becomes another user in a user namespace. */
  private static final List<String> NOT_AS_ROOT =
      List.of("unshare", "--user", "--map-user=1", "--map-group=1");

  @Override
  public String version(BenchEnvironment environment) throws IOException, InterruptedException {
    String server = Loopback.firstOutputLine("postgresql", program("postgres"), "--version");
    return environment.versionOf(PROJECT, PROJECT)
        + " on PostgreSQL "
        + server.replaceAll("[^0-9]*([0-9.]+).*", "$1");
  }

  private static String program(String name) throws IOException, InterruptedException {
    return Path.of(Loopback.firstOutputLine("postgresql", "pg_config", "--bindir"), name)
        .toString();
  }

  @Override
  public Servers start(BenchEnvironment environment, Processes processes)
      throws IOException, InterruptedException {
    List<String> addresses = Loopback.addresses(environment.basePort() + PORT_OFFSET, 2);
    processes.run(
        "initdb",
        command("initdb", "--pgdata=primary", "--username=postgres", "--auth=trust", "--no-sync"),
        Map.of(),
        TIMEOUT);
    long primary = startServer(processes, "primary", addresses.getFirst());
    processes.run(
        "pg_basebackup",
        command(
            "pg_basebackup",
            "--pgdata=standby",
            "--write-recovery-conf",
            "--checkpoint=fast",
            "--dbname=postgresql://postgres@" + addresses.getFirst()),
        Map.of(),
        TIMEOUT);
    long standby = startServer(processes, "standby", addresses.getLast());
    return new Servers("", addresses, List.of(primary, standby));
  }

  private static long startServer(Processes processes, String name, String address)
      throws IOException, InterruptedException {
    InetSocketAddress socket = SystemDrivers.address(address);
    List<String> command =
        command(
            "postgres",
            "-D" + name,
            "--listen_addresses=" + socket.getHostString(),
            "--port=" + socket.getPort(),
            "--unix_socket_directories=",
            "--lc_messages=C",
            "--shared_buffers=256MB",
            "--synchronous_standby_names=*",
            // The benchmark pauses both servers, and kills them at its end.
            "--wal_sender_timeout=0",
            "--wal_receiver_timeout=0",
            "--dynamic_shared_memory_type=mmap");
    long pid = processes.start(name, command, Map.of()).pid();
    Await.until(
        "PostgreSQL is ready",
        TIMEOUT,
        () -> Files.readString(processes.logFile(name)).contains("is ready to accept"));
    return pid;
  }

  private static List<String> command(String name, String... arguments)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>("root".equals(System.getProperty("user.name")) ? NOT_AS_ROOT : List.of());
    command.add(program(name));
    command.addAll(List.of(arguments));
    return command;
  }

  static ShopBackend connect(BenchEnvironment environment, Servers servers) throws IOException {
    return environment.connect(PROJECT, CLIENT, ShopBackend.class, servers.addresses());
  }
}
