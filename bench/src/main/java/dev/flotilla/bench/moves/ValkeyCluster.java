package dev.flotilla.bench.moves;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.flotilla.bench.protocol.RespConnection;
import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.slot.Slots;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * The Valkey side of the resharding benchmark: Valkey 9 in cluster mode, which migrates slots with
 * {@code CLUSTER MIGRATESLOTS}. Each group is a primary with two replicas, using the append-only
 * file with its default of one fsync per second.
 */
final class ValkeyCluster implements GrowingCluster {
  private static final int SERVERS_PER_GROUP = 3;
  private static final int MAX_REDIRECTS = 16;

  private final List<Integer> before;
  private final List<Integer> after;
  private final List<Integer> groups;
  private final int firstPort;

  /**
   * The last known port of each slot's primary. All clients share this cache, as in a pooled
   * cluster client.
   */
  private final AtomicIntegerArray ports = new AtomicIntegerArray(Slots.COUNT);

  /**
   * Creates a cluster without starting it.
   *
   * @param before the group that owns each slot at the start
   * @param after the group that owns each slot once the cluster has grown
   */
  ValkeyCluster(List<Integer> before, List<Integer> after, int firstPort) {
    this.before = before;
    this.after = after;
    this.groups = Stream.concat(before.stream(), after.stream()).distinct().sorted().toList();
    this.firstPort = firstPort;
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      ports.set(slot, primary(before.get(slot)));
    }
  }

  private int primary(int group) {
    return firstPort + SERVERS_PER_GROUP * groups.indexOf(group);
  }

  void start(String program, Processes processes) throws IOException, InterruptedException {
    int servers = SERVERS_PER_GROUP * groups.size();
    for (int port = firstPort; port < firstPort + servers; port++) {
      launch(program, processes, port, port + servers);
      admin(
          port,
          List.of("CLUSTER", "MEET", "127.0.0.1", "" + firstPort, "" + (firstPort + servers)));
    }
    for (int group : groups) {
      List<String> ranges = ranges(slot -> before.get(slot) == group);
      if (!ranges.isEmpty()) {
        admin(primary(group), concat(List.of("CLUSTER", "ADDSLOTSRANGE"), ranges));
      }
    }
    for (int port = firstPort; port < firstPort + servers; port++) {
      awaitReply(port, "cluster_state:ok", "CLUSTER", "INFO");
      for (int group : groups) {
        awaitReply(port, idOf(group), "CLUSTER", "NODES");
      }
    }
    for (int group : groups) {
      for (int replica = 1; replica < SERVERS_PER_GROUP; replica++) {
        admin(primary(group) + replica, List.of("CLUSTER", "REPLICATE", idOf(group)));
        awaitReply(primary(group) + replica, "master_link_status:up", "INFO", "replication");
      }
    }
  }

  private static void launch(String program, Processes processes, int port, int busPort)
      throws IOException, InterruptedException {
    Path data = Files.createDirectory(processes.directory().resolve("valkey-" + port));
    List<String> command = new ArrayList<>(List.of(program, "--bind", "127.0.0.1"));
    command.addAll(List.of("--port", "" + port, "--cluster-port", "" + busPort));
    command.addAll(List.of("--dir", data.toString(), "--save", "", "--appendonly", "yes"));
    command.addAll(List.of("--cluster-enabled", "yes", "--cluster-allow-replica-migration", "no"));
    command.addAll(List.of("--repl-diskless-sync-delay", "0"));
    Process server = processes.start("valkey-" + port, command, Map.of());
    // Check the process id, so that an unrelated server on the same port is never reconfigured.
    String expectedPidLine = "process_id:" + server.pid() + "\r";
    Await.until(
        "Valkey answers",
        () -> {
          if (!server.isAlive()) {
            throw new IOException("Valkey did not start on port " + port);
          }
          try {
            return admin(port, List.of("INFO", "server")).contains(expectedPidLine);
          } catch (ConnectException e) {
            return false;
          }
        });
  }

  private String idOf(int group) throws IOException {
    return admin(primary(group), List.of("CLUSTER", "MYID"));
  }

  private static void awaitReply(int port, String text, String... command)
      throws IOException, InterruptedException {
    Await.until("Valkey says " + text, () -> admin(port, List.of(command)).contains(text));
  }

  private static String admin(int port, List<String> command) throws IOException {
    try (RespConnection connection = new RespConnection(port)) {
      String reply = connection.call(command);
      if (reply.startsWith("-")) {
        throw new IOException("Valkey refused " + command.subList(0, 2) + ": " + reply);
      }
      return reply;
    }
  }

  /** Returns the first and last slot of each contiguous range of included slots. */
  private static List<String> ranges(IntPredicate included) {
    List<String> bounds = new ArrayList<>();
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      if (included.test(slot) && (slot == 0 || !included.test(slot - 1))) {
        bounds.add("" + slot);
      }
      if (included.test(slot) && (slot == Slots.COUNT - 1 || !included.test(slot + 1))) {
        bounds.add("" + slot);
      }
    }
    return bounds;
  }

  private static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  @Override
  public void grow() throws IOException, InterruptedException {
    migrate(before, after);
  }

  @Override
  public void shrink() throws IOException, InterruptedException {
    migrate(after, before);
  }

  /**
   * Migrates the slots for one pair of groups at a time. This matches Flotilla, where a group takes
   * part in one migration at a time, and every pair includes the added group.
   */
  private void migrate(List<Integer> from, List<Integer> to)
      throws IOException, InterruptedException {
    for (int source : groups) {
      for (int target : groups) {
        List<String> ranges = ranges(slot -> from.get(slot) == source && to.get(slot) == target);
        if (source != target && !ranges.isEmpty()) {
          List<String> arguments = concat(ranges, List.of("NODE", idOf(target)));
          admin(
              primary(source), concat(List.of("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"), arguments));
          Await.until("Valkey has moved the slots", () -> hasMigrated(source));
        }
      }
    }
  }

  private boolean hasMigrated(int source) throws IOException {
    String jobs = admin(primary(source), List.of("CLUSTER", "GETSLOTMIGRATIONS"));
    if (jobs.contains("state failed") || jobs.contains("state cancelled")) {
      throw new IOException("Valkey's migration failed: " + jobs.substring(jobs.indexOf("state ")));
    }
    return !jobs.replace(" state success", "").contains(" state ");
  }

  @Override
  public Client connect() {
    return new RedirectingClient();
  }

  private final class RedirectingClient implements Client {
    private final Map<Integer, RespConnection> connections = new HashMap<>();

    @Override
    public void set(String key, String value) throws IOException {
      call(key, List.of("SET", key, value));
    }

    @Override
    public String get(String key) throws IOException {
      return call(key, List.of("GET", key));
    }

    private String call(String key, List<String> command) throws IOException {
      int slot = Slots.of(key.getBytes(US_ASCII));
      for (int redirects = 0; redirects < MAX_REDIRECTS; redirects++) {
        String reply = send(ports.get(slot), command);
        if (reply.startsWith("-MOVED ")) {
          ports.set(slot, Integer.parseInt(reply.substring(reply.lastIndexOf(':') + 1)));
        } else if (reply.startsWith("-")) {
          throw new IOException(reply);
        } else {
          return reply;
        }
      }
      throw new IOException("too many redirections");
    }

    private String send(int port, List<String> command) throws IOException {
      RespConnection connection = connections.get(port);
      if (connection == null) {
        connection = new RespConnection(port);
        connections.put(port, connection);
      }
      try {
        return connection.call(command);
      } catch (IOException e) {
        connections.remove(port);
        connection.close();
        throw e;
      }
    }

    @Override
    public void close() throws IOException {
      for (RespConnection connection : connections.values()) {
        connection.close();
      }
    }
  }
}
