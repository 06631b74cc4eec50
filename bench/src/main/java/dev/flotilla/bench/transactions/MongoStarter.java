package dev.flotilla.bench.transactions;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.Loopback;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.server.ServerStarter;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Starts the processes of a sharded MongoDB. The addresses are those of the router, the
 * configuration server, and the three members of each of two shards. The client in {@code
 * bench/compare/mongodb} assembles them into a cluster.
 *
 * @param mongod the {@code mongod} executable; {@code mongos} must be in the same directory
 */
record MongoStarter(String mongod) implements ServerStarter {
  /** The directory in {@code bench/compare} of the client's separate Maven project. */
  private static final String PROJECT = "mongodb";

  private static final String CLIENT = "dev.flotilla.bench.compare.mongodb.MongoAccounts";
  private static final int PORT_OFFSET = 230;
  private static final List<String> REPLICA_SETS = List.of("config", "a", "a", "a", "b", "b", "b");

  @Override
  public String version(BenchEnvironment environment) throws InterruptedException, IOException {
    String server;
    try {
      server = Loopback.firstOutputLine(PROJECT, mongod, "--version").replace("db version v", "");
    } catch (IOException e) {
      throw new IOException(
          "MongoDB is left out: put mongod on the PATH, or name it in the variable MONGOD", e);
    }
    return server + ", with the driver " + environment.versionOf(PROJECT, "mongodb-driver-sync");
  }

  @Override
  public Servers start(BenchEnvironment environment, Processes processes) throws IOException {
    List<String> addresses =
        Loopback.addresses(environment.basePort() + PORT_OFFSET, 1 + REPLICA_SETS.size());
    List<Long> pids = new ArrayList<>();
    for (int i = 0; i < REPLICA_SETS.size(); i++) {
      Path data = Files.createDirectory(processes.directory().resolve("n" + i));
      List<String> command = command(mongod, addresses.get(1 + i));
      command.addAll(
          List.of(
              i == 0 ? "--configsvr" : "--shardsvr",
              "--replSet=" + REPLICA_SETS.get(i),
              "--dbpath=" + data,
              "--oplogSize=1024",
              "--wiredTigerCacheSizeGB=1"));
      pids.add(processes.start("n" + i, command, Map.of()).pid());
    }
    List<String> router =
        command(Path.of(mongod).resolveSibling("mongos").toString(), addresses.getFirst());
    router.add("--configdb=" + REPLICA_SETS.getFirst() + "/" + addresses.get(1));
    pids.add(processes.start("router", router, Map.of()).pid());
    // The empty string means that the system has no cluster id.
    return new Servers("", addresses, pids);
  }

  /**
   * Returns the common part of the command lines. The slow operation threshold is raised, because
   * on a busy machine many operations would otherwise be logged.
   */
  private static List<String> command(String program, String address) {
    InetSocketAddress socket = SystemDrivers.address(address);
    return new ArrayList<>(
        List.of(
            program,
            "--bind_ip=" + socket.getHostString(),
            "--port=" + socket.getPort(),
            "--nounixsocket",
            "--quiet",
            "--slowms=10000"));
  }

  /**
   * Loads and connects the MongoDB client, which implements the bank transfer benchmark's
   * operations ({@link AccountStore}). The driver has no dependencies that could conflict, so it
   * runs in this JVM like the other clients.
   */
  static AccountStore connect(BenchEnvironment environment, Servers servers) throws IOException {
    return environment.connect(PROJECT, CLIENT, AccountStore.class, servers.addresses());
  }
}
