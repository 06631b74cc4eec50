package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.NewForms.succeed;
import static dev.flotilla.system.redis.RedisCallers.call;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests 4 MiB values with the minimum {@code memory} setting, and the largest ones with 1 GiB. */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class LargeValuesIT {
  private static final int KEYS = 3;
  private static final int CROWD = 16;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  @Test
  void theyAreStoredPublishedAndMoved() throws Exception {
    Map<String, String> least = Map.of("FLOTILLA_MEMORY", "512MiB");
    try (RedisCluster cluster =
            RedisCluster.start(
                RedisCluster.describe(temp, 3),
                stopped -> stopped.processes().forEach(process -> process.start(least)));
        RespSocket writer = cluster.connect(0);
        RespSocket subscriber = cluster.connect(1)) {
      succeed(subscriber, "SUBSCRIBE", "channel");
      succeed(subscriber, "SSUBSCRIBE", "shard");
      for (int i = 0; i < KEYS; i++) {
        write(writer, subscriber, i, i > 0);
      }
      overHttp(cluster);

      cluster.run("groups", "add", "g3");
      cluster.run("groups", "remove", "g1");

      write(writer, subscriber, KEYS, true);
      try (RespSocket reader = cluster.connect(1)) {
        for (int i = 0; i <= KEYS; i++) {
          for (String read :
              List.of(
                  "GET string" + i, "HGET hash " + i, "XRANGE stream 1-%d 1-%d".formatted(i, i))) {
            assertEndsWith(reader.call(read), NewForms.largest(i));
          }
        }
      }
      crowd(cluster);

      cluster.awaitHealthy();
      cluster.awaitEqualHashes();
      assertPeakMemory(cluster, 512);
    }
  }

  @Test
  void theLargestOnesFitOneGibibyte() throws Exception {
    Map<String, String> memory = Map.of("FLOTILLA_MEMORY", "1GiB");
    try (RedisCluster cluster =
            RedisCluster.start(
                RedisCluster.describe(temp, 1),
                stopped -> stopped.processes().forEach(process -> process.start(memory)));
        RespSocket writer = cluster.connectForLargeCommands(0);
        RespSocket reader = cluster.connectForLargeCommands(1)) {
      String string = NewForms.LARGEST.substring(0, 4_000_000).repeat(25);
      succeed(writer, "SET", "string", string);
      assertEndsWith(reader.call("GET string"), string);

      String element = string.substring(0, 32 << 20);
      succeed(writer, "HSET", "hash", "field", element);
      succeed(writer, "RPUSH", "list", element);
      succeed(writer, "XADD", "stream", "1", "field", element);
      for (String read : List.of("HGET hash field", "LPOP list", "XRANGE stream - +")) {
        assertEndsWith(reader.call(read), element);
      }

      assertThat(writer.call("SETBIT bitmap 4294967295 1")).isEqualTo(":0");
      assertThat(reader.call("BITPOS bitmap 1")).isEqualTo(":4294967295");

      int maxBytes = 512 << 20;
      int missing = maxBytes - string.length();
      succeed(writer, "APPEND", "string", element.substring(0, missing % element.length()));
      for (int i = 0; i < missing / element.length(); i++) {
        succeed(writer, "APPEND", "string", element);
      }
      assertThat(reader.call("STRLEN string")).isEqualTo(":" + maxBytes);
      assertEndsWith(reader.call("GETRANGE string -" + element.length() + " -1"), element);
      assertThat(writer.call("APPEND string x")).startsWith("-ERR string exceeds maximum");
      assertThat(reader.call("GET string")).contains("-ERR", "MiB of memory", "-Xmx");

      assertPeakMemory(cluster, 1024);
    }
  }

  private static void assertPeakMemory(RedisCluster cluster, int mebibytes) throws Exception {
    for (ServerProcess process : cluster.processes()) {
      String status = HostTools.read(Path.of("/proc/" + process.pid() + "/status"));
      long peakKibibytes = Long.parseLong(status.replaceAll("(?s).*VmHWM:\\s*(\\d+).*", "$1"));
      assertThat(peakKibibytes >> 10).as(process.name()).isLessThan(mebibytes);
      assertThat(process.printed()).doesNotContain("OutOf");
    }
  }

  private static void write(RespSocket writer, RespSocket subscriber, int number, boolean inMulti)
      throws IOException {
    String value = NewForms.largest(number);
    for (String line :
        List.of(
            "SET string#",
            "HSET hash #",
            "XADD stream 1-# field",
            "PUBLISH channel",
            "SPUBLISH shard")) {
      String[] words =
          Stream.concat(Stream.of(line.replace("#", "" + number).split(" ")), Stream.of(value))
              .toArray(String[]::new);
      if (inMulti) {
        succeed(writer, "MULTI");
        succeed(writer, "INCR", "writes");
      }
      succeed(writer, words);
      if (inMulti) {
        succeed(writer, "EXEC");
      }
      if (line.contains("PUBLISH")) {
        assertEndsWith(subscriber.read(), value);
      }
    }
  }

  private static void assertEndsWith(String reply, String value) {
    assertThat(reply.endsWith(value))
        .as(reply.substring(0, Math.min(200, reply.length())))
        .isTrue();
  }

  private static void overHttp(RedisCluster cluster) throws Exception {
    HttpRequest.Builder key =
        HttpRequest.newBuilder(URI.create("http://" + cluster.balancerAddress() + "/v1/kv/plain"));
    byte[] value = NewForms.LARGEST.getBytes(StandardCharsets.ISO_8859_1);
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest put = key.copy().PUT(HttpRequest.BodyPublishers.ofByteArray(value)).build();
      assertThat(http.send(put, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isBetween(200, 201);
      byte[] read = http.send(key.build(), HttpResponse.BodyHandlers.ofByteArray()).body();
      assertThat(Arrays.equals(read, value)).isTrue();
    }
  }

  /**
   * Runs concurrent clients that together need more than a node's heap. Some may be rejected, but
   * no process may die.
   */
  private static void crowd(RedisCluster cluster) throws Exception {
    List<Callable<Boolean>> clients =
        IntStream.range(0, CROWD)
            .<Callable<Boolean>>mapToObj(i -> () -> writeAndRead(cluster, i))
            .toList();
    int served = 0;
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<Boolean> client : threads.invokeAll(clients)) {
        served += client.get() ? 1 : 0;
      }
    }
    assertThat(served).isPositive();
  }

  /** Returns whether any of the client's commands succeeded. */
  private static boolean writeAndRead(RedisCluster cluster, int client) throws IOException {
    boolean served = false;
    try (RespSocket socket = cluster.connect(client % 2)) {
      String key = "crowd" + client;
      for (String[] words :
          List.of(
              new String[] {"SET", key, NewForms.LARGEST},
              new String[] {"HSET", key + "hash", "field", NewForms.LARGEST},
              new String[] {"GET", "string0"},
              new String[] {"HGET", "hash", "" + client % KEYS})) {
        String reply = call(socket, words);
        assertThat(reply.substring(0, Math.min(200, reply.length())))
            .matches("(?s)([+:$]|-TRYAGAIN|-TIMEOUT|-LOADING).*");
        served |= !reply.startsWith("-");
      }
    }
    return served;
  }
}
