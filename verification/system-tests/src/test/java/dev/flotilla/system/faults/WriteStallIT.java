package dev.flotilla.system.faults;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes of 1 GiB take pipelined writes on a disk so slow that RocksDB stalls again and again.
 * {@code -Dflotilla.stall.mebibytes=10240} writes 10 GiB, for which it needs about 40 GB of disk.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(value = 3, unit = TimeUnit.HOURS)
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class WriteStallIT {
  private static final int MEBIBYTES = Integer.getInteger("flotilla.stall.mebibytes", 512);
  private static final int VALUE_BYTES = 16 << 10;
  private static final int PIPELINE = (1 << 20) / VALUE_BYTES;
  private static final int PIPELINES_PER_ERROR = 64;
  private static final Executor THREADS = task -> Thread.ofPlatform().daemon().start(task);
  private static final int CONNECTIONS = 4;
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  @TempDir private Path temp;

  private final AtomicInteger retries = new AtomicInteger();
  private final AtomicInteger pipelinesDone = new AtomicInteger();

  private final long startedNanos = System.nanoTime();

  /** A small load is flushed more often, so that it too piles up files in level 0. */
  private ProcessCluster describe(int nodes) throws IOException {
    return ClusterBuilder.in(temp.resolve("data"))
        .nodes(nodes)
        .group("g1", nodes == 1 ? "n1" : "n1, n2, n3")
        .redisPort()
        .with(MEBIBYTES < 8_192 ? "limits: {compact-bytes: 512KiB}" : "")
        .processes();
  }

  /** Returns the Redis port. */
  private int start(ProcessCluster cluster) {
    Path library = temp.resolve("slow-tables.so");
    HostTools.run("cc", "-shared", "-fPIC", "-o", library.toString(), "src/test/c/slow-tables.c");
    Map<String, String> settings =
        Map.of(
            "FLOTILLA_MEMORY", "1GiB",
            "LD_PRELOAD", library.toString(),
            "SLOW_TABLES", temp.resolve("slow").toString(),
            "FAILING_TABLES", temp.resolve("errno").toString());
    cluster.nodes().forEach(node -> node.start(settings));
    cluster.balancer().start();
    cluster.awaitHealthy();
    return requireNonNull(cluster.config().balancer().redis()).listen().port();
  }

  @Test
  void aSingleNodeOutlivesErrorsThatRocksDbTakesForFatal() throws Exception {
    try (ProcessCluster cluster = describe(1)) {
      int port = start(cluster);
      Path log = cluster.config().logDirectory().resolve("n1.log");
      String pid = "--pid=" + cluster.node(1).pid();
      String limit =
          HostTools.run("prlimit", pid, "--nofile", "--noheadings", "-o", "SOFT").strip();
      List<String> errors =
          List.of("Cannot allocate memory", "Disk quota exceeded", "Too many open files");
      for (String error : errors) {
        switch (errors.indexOf(error)) {
          case 0 -> Files.writeString(temp.resolve("errno"), "12");
          case 1 -> Files.writeString(temp.resolve("errno"), "122");
          default -> HostTools.run("prlimit", pid, "--nofile=3:");
        }
        int first = errors.indexOf(error) * PIPELINES_PER_ERROR;
        CompletableFuture<?> writes = set(port, first, first + PIPELINES_PER_ERROR);
        await()
            .atMost(Duration.ofMinutes(1))
            .failFast(() -> assertAlive(cluster))
            .untilAsserted(() -> assertThat(HostTools.read(log)).contains(error));

        Files.deleteIfExists(temp.resolve("errno"));
        HostTools.run("prlimit", pid, "--nofile=" + limit + ":");
        watch(cluster, writes);
      }

      watch(cluster, verify(port, errors.size() * PIPELINES_PER_ERROR));
    }
  }

  @Test
  void noProcessEndsNoWriteIsLostAndStatusNamesTheStall() throws Exception {
    Path slow = Files.createFile(temp.resolve("slow"));
    try (ProcessCluster cluster = describe(3)) {
      int port = start(cluster);

      CompletableFuture<?> writes = set(port, 0, MEBIBYTES);
      CompletableFuture<Boolean> isNamed =
          CompletableFuture.supplyAsync(() -> statusNamesStall(cluster, writes), THREADS);
      watch(cluster, writes);
      assertThat(isNamed.join()).as("status has named the stall").isTrue();
      for (int id : cluster.ids()) {
        assertThat(stopsOfRocksDb(cluster, id)).isGreaterThan(1);
        assertThat(metric(cluster, id, "state_write_stalls_total")).isGreaterThan(1);
        assertThat(metric(cluster, id, "state_write_stall_seconds_total")).isGreaterThan(1);
      }

      Files.delete(slow);
      watch(cluster, verify(port, MEBIBYTES));
      await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(cluster::awaitEqualHashes);
      await().atMost(TIMEOUT).until(() -> !status(cluster).contains("writes stall"));
      assertAlive(cluster);
    }
  }

  private static boolean statusNamesStall(ProcessCluster cluster, CompletableFuture<?> writes) {
    for (boolean isLast = false; !isLast; ) {
      isLast = writes.isDone();
      String text = status(cluster);
      if (text.contains("writes stall")) {
        System.out.println(text);
        return status(cluster, "-o", "json").contains("writes stall");
      }
    }
    return false;
  }

  private static void assertAlive(ProcessCluster cluster) {
    assertThat(cluster.processes()).as(cluster::printed).allMatch(ServerProcess::isAlive);
  }

  /** Waits for the clients, and prints the figures twice a minute. */
  private void watch(ProcessCluster cluster, CompletableFuture<?> clients) {
    do {
      clients.copy().completeOnTimeout(null, 30, TimeUnit.SECONDS).handle((_, _) -> true).join();
      assertAlive(cluster);
      System.out.printf(
          "%d s: %d MiB, %d retries; %s%n",
          Duration.ofNanos(System.nanoTime() - startedNanos).toSeconds(),
          pipelinesDone.get(),
          retries.get(),
          cluster.ids().stream().map(id -> figures(cluster, id)).toList());
    } while (!clients.isDone());
    clients.join();
  }

  private static String figures(ProcessCluster cluster, int id) {
    String process = HostTools.read(Path.of("/proc/" + cluster.node(id).pid() + "/status"));
    return "%d stops, %.0f stalls of %.0f s, log %.0f MiB, peak RSS %d MiB"
        .formatted(
            stopsOfRocksDb(cluster, id),
            metric(cluster, id, "state_write_stalls_total"),
            metric(cluster, id, "state_write_stall_seconds_total"),
            metric(cluster, id, "wal_size_bytes") / (1 << 20),
            Long.parseLong(process.replaceAll("(?s).*VmHWM:\\s*(\\d+).*", "$1")) >> 10);
  }

  /** Counts how often RocksDB's own log, which it rotates, says that it has stopped writes. */
  private static long stopsOfRocksDb(ProcessCluster cluster, int id) {
    String script = "cat \"$0\"/groups/*/state/db-*/LOG* 2>/dev/null | grep -c 'Stopping writes'";
    return Long.parseLong(
        HostTools.attempt("sh", "-c", script, cluster.folder(id).toString()).text().strip());
  }

  private static String status(ProcessCluster cluster, String... options) {
    Stream<String> command = Stream.of("status", "--cluster", cluster.file().toString());
    CommandRun run = new CommandRun();
    var _ = run.run(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
    return run.out() + run.err();
  }

  private static double metric(ProcessCluster cluster, int node, String name) {
    return await()
        .atMost(TIMEOUT)
        .until(
            () -> cluster.admin().page(cluster.httpAddress(node), "/metrics").orElse(""),
            page -> !page.isEmpty())
        .lines()
        .filter(line -> line.startsWith("flotilla_" + name))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  private CompletableFuture<?> set(int port, int fromPipeline, int toPipeline) {
    return forKeys(
        port,
        fromPipeline,
        toPipeline,
        key -> RespSocket.command("SET", "key" + key, value(key)),
        _ -> "+OK");
  }

  private CompletableFuture<?> verify(int port, int pipelines) {
    return forKeys(
        port,
        0,
        pipelines,
        key -> RespSocket.command("GET", "key" + key),
        key -> "$" + VALUE_BYTES + " " + value(key));
  }

  /** Sends a command for each key, in pipelines of a megabyte, until it gets the expected reply. */
  private CompletableFuture<?> forKeys(
      int port, int from, int to, IntFunction<String> command, IntFunction<String> reply) {
    pipelinesDone.set(0);
    AtomicInteger next = new AtomicInteger(from);
    Runnable client =
        () -> {
          try (RespSocket redis = new RespSocket(new Socket(), port)) {
            redis.socket().setSoTimeout((int) TIMEOUT.toMillis());
            for (int i = next.getAndIncrement(); i < to; i = next.getAndIncrement()) {
              List<Integer> keys =
                  IntStream.range(i * PIPELINE, (i + 1) * PIPELINE).boxed().toList();
              long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
              while (!keys.isEmpty()) {
                assertThat(deadlineNanos - System.nanoTime()).as("time for retries").isPositive();
                keys = send(redis, keys, command, reply);
              }
              pipelinesDone.incrementAndGet();
            }
          } catch (IOException e) {
            throw new AssertionError(e);
          }
        };
    return CompletableFuture.allOf(
        Stream.generate(() -> CompletableFuture.runAsync(client, THREADS))
            .limit(CONNECTIONS)
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Returns the keys whose commands have to be repeated. */
  private List<Integer> send(
      RespSocket redis, List<Integer> keys, IntFunction<String> command, IntFunction<String> reply)
      throws IOException {
    for (int key : keys) {
      redis.write(command.apply(key));
    }
    List<Integer> again = new ArrayList<>();
    for (int key : keys) {
      String actual = redis.read();
      if (Stream.of("-TRYAGAIN", "-TIMEOUT", "-LOADING", "-OOM").anyMatch(actual::startsWith)) {
        again.add(key);
      } else if (!actual.equals(reply.apply(key))) {
        throw new AssertionError(
            "key " + key + ": " + actual.substring(0, Math.min(200, actual.length())));
      }
    }
    retries.addAndGet(again.size());
    return again;
  }

  /** Returns incompressible bytes. */
  private static String value(int key) {
    byte[] bytes = new byte[VALUE_BYTES];
    new SplittableRandom(key).nextBytes(bytes);
    return new String(bytes, ISO_8859_1);
  }
}
