package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.RedisCallers.call;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs resource-hungry clients against a balancer with 1 GiB of memory. Meanwhile, a well-behaved
 * client (the bystander) must keep its connection and complete every write.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class RedisLimitsIT {
  private static final String MEBIBYTE = "x".repeat(1 << 20);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path temp;

  private static RedisCluster cluster;

  private final List<RespSocket> sockets = new ArrayList<>();
  private RedisCallers bystanders;

  @BeforeAll
  static void start() throws IOException {
    // One client address may use only a part of the connection limit.
    cluster =
        RedisCluster.start(
            RedisCluster.describe(temp, 1).with("limits: {redis-connections: 50000}"));
    ServerProcess.killAll(cluster.balancers());
    cluster.balancer().start(Map.of("FLOTILLA_MEMORY", "1GiB"));
    cluster.awaitHealthy();
    RedisCluster.assertEventLoops(cluster.port(0));
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void startBystander() {
    List<RespSocket> used = new ArrayList<>();
    bystanders = new RedisCallers(cluster);
    bystanders.start(
        "bystander",
        0,
        socket -> {
          if (used.isEmpty()) {
            used.add(socket);
          }
          assertThat(used).as("its only connection").containsExactly(socket);
          assertThat(call(socket, "INCR", "bystander")).startsWith(":");
          return true;
        });
    bystanders.awaitProgress();
  }

  @AfterEach
  void othersHaveGoneOnWithinTheMemory(TestInfo test, TestReporter figures) throws Exception {
    try (RedisCallers callers = bystanders) {
      callers.awaitProgress();
    } finally {
      for (RespSocket socket : sockets) {
        socket.close();
      }
    }
    String status = HostTools.read(Path.of("/proc/" + cluster.balancer().pid() + "/status"));
    long peakMebibytes = Long.parseLong(status.replaceAll("(?s).*VmHWM:\\s*(\\d+).*", "$1")) >> 10;
    figures.publishEntry(test.getDisplayName(), "at most " + peakMebibytes + " MiB so far");
    assertThat(peakMebibytes).isLessThan(1_024);
    assertThat(cluster.balancer().printed() + HostTools.read(temp.resolve("logs/balancer.log")))
        .doesNotContain("OutOf", "LEAK", "unexpectedly");
  }

  private RespSocket connect() throws IOException {
    sockets.add(cluster.connect(0));
    return sockets.getLast();
  }

  private interface Greed {
    void show(RespSocket socket) throws IOException;
  }

  /** Runs the action concurrently on {@code count} connections. */
  private void together(int count, Greed greed) throws Exception {
    List<Callable<RespSocket>> clients = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      RespSocket socket = connect();
      socket.socket().setSoTimeout((int) RedisCluster.PATIENCE.toMillis());
      clients.add(() -> {
        greed.show(socket);
        return socket;
      });
    }
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<RespSocket> client : threads.invokeAll(clients)) {
        client.get();
      }
    }
  }

  private static double metric(String name) {
    return cluster
        .admin()
        .page(cluster.balancerAddress(), "/metrics")
        .orElseThrow()
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  /** The commands' total size exceeds the heap. */
  @Test
  void oversizedCommandsAreRefusedAndTheirConnectionsGoOn() throws Exception {
    together(
        16,
        socket -> {
          socket.write("*3\r\n$4\r\nSADD\r\n$5\r\nlarge\r\n$" + (32 << 20) + "\r\n");
          for (int i = 0; i < 32; i++) {
            socket.write(MEBIBYTE);
          }
          assertThat(socket.write("\r\n").read()).startsWith("-ERR an argument that is no value");
          assertThat(call(socket, "SADD", "large", MEBIBYTE.repeat(4) + "x"))
              .contains("fixed limit of 4194304 bytes");
          assertThat(call(socket, "EXISTS", "large")).isEqualTo(":0");
        });
  }

  @Test
  void endlessLinesAndCommandsGetAnErrorBeforeTheyEnd() throws IOException {
    assertThat(connect().write("GET " + MEBIBYTE).readAll())
        .containsExactly("-ERR Protocol error: too big inline request");
    assertThat(connect().write("*" + "9".repeat(100_000)).readAll())
        .containsExactly("-ERR Protocol error: invalid multibulk length");
    assertThat(connect().write("*2\r\n$3\r\nGET\r\n$99999999999\r\n").readAll())
        .containsExactly("-ERR Protocol error: invalid bulk length");
    assertThat(connect().write("*5000000\r\n$3\r\nDEL\r\n$1\r\na\r\n$1\r\n").read())
        .startsWith("-ERR a command or MULTI may have at most");
  }

  @Test
  void endlessTransactionsAreAborted() throws Exception {
    together(
        8,
        socket -> {
          assertThat(call(socket, "MULTI")).isEqualTo("+OK");
          for (int i = 0; i < 160; i++) {
            call(socket, "SET", "queued", MEBIBYTE);
          }
          assertThat(call(socket, "EXEC")).startsWith("-EXECABORT");
          assertThat(call(socket, "EXISTS", "queued")).isEqualTo(":0");
        });
  }

  @Test
  void largeRepliesAndPayloadsTakeTurns() throws Exception {
    RespSocket writer = connect();
    String push = "for i = 1, 100 do redis.call('rpush', 'long', ('x'):rep(10000)) end";
    for (int i = 0; i < 50; i++) {
      assertThat(call(writer, "EVAL", push, "0")).isEqualTo("$-1");
    }
    together(
        2,
        socket -> {
          String dumped = call(socket, "DUMP", "long");
          String payload = dumped.substring(dumped.indexOf(' ') + 1);
          String copy = "copy:" + socket.socket().getLocalPort();
          assertThat(call(socket, "RESTORE", copy, "0", payload)).isEqualTo("+OK");
          assertThat(call(socket, "LLEN", copy)).isEqualTo(":5000");
        });
  }

  @Test
  void thousandsOfCommandsWaitForMemoryWithoutAnError() throws Exception {
    String value = MEBIBYTE.substring(0, 55_000);
    together(2_000, socket -> assertThat(call(socket, "SET", "crowded", value)).isEqualTo("+OK"));
  }

  /** The commands' declared lengths add up to more than the heap. */
  @Test
  void commandsThatStopHalfwayGetAnError() throws Exception {
    together(
        200,
        socket ->
            assertThat(socket.write("*3\r\n$3\r\nSET\r\n$4\r\nslow\r\n$8000000\r\nabc").readAll())
                .containsExactly("-ERR Protocol error: the command arrived too slowly"));
  }

  @Test
  void clientsThatNeverReadAreDisconnected() throws Exception {
    assertThat(call(connect(), "SET", "wide", MEBIBYTE)).isEqualTo("+OK");
    String pipeline = command("GET", "wide").repeat(1_000);
    together(
        8,
        socket ->
            assertThatThrownBy(
                    () -> {
                      for (int i = 0; i < 10_000; i++) {
                        socket.write(pipeline);
                      }
                    })
                .isInstanceOf(SocketException.class));
  }

  @Test
  void subscribersThatNeverReadAreDisconnected() throws IOException {
    for (int i = 0; i < 20; i++) {
      assertThat(call(connect(), "SUBSCRIBE", "flood")).endsWith(":1");
    }
    RespSocket publisher = connect();
    String message = MEBIBYTE.substring(1 << 19);
    for (int i = 0; !call(publisher, "PUBLISH", "flood", message).equals(":0"); i++) {
      assertThat(i).as("messages while somebody subscribes").isLessThan(200);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "while true do pcall(function() while true do end end) end",
        "local function f() return 1 + f() end return f()",
        "local s = 'x' while true do s = s .. s end",
        "local t = {} for i = 1, 1e9 do t[i] = {i} end",
        "local t = {} for i = 1, 1e9 do t[i] = string.rep('x', 1e6) .. i end",
        "return string.find(string.rep('a', 1e5), '.-.-.-.-b')",
        "for i = 1, 1e9 do redis.call('get', 'absent:' .. i) end",
        "for i = 1, 1e9 do redis.call('set', 'written:' .. i, string.rep('x', 1e5)) end"
      })
  void greedyScriptsAreStoppedWithoutAnEffect(String script) throws Exception {
    assertThat(runAfterAWrite(connect(), script)).matches("-ERR .*(limit|at most).*");
    // Concurrent scripts may overload a small machine, so TRYAGAIN is accepted too.
    together(4, socket -> assertThat(runAfterAWrite(socket, script)).matches("-(ERR|TRYAGAIN) .*"));
  }

  private static String runAfterAWrite(RespSocket socket, String script) throws IOException {
    // The balancer lets a large script run for five minutes, and runs only one at a time.
    socket.socket().setSoTimeout((int) TimeUnit.MINUTES.toMillis(8));
    String key = "before:" + socket.socket().getLocalPort();
    String reply = call(socket, "EVAL", "redis.call('set', KEYS[1], 1) " + script, "1", key);
    assertThat(call(socket, "EXISTS", key)).as(reply).isEqualTo(":0");
    return reply;
  }

  @Test
  void tenThousandIdleConnectionsLeaveRoomForHttp() throws Exception {
    for (int i = 0; i < 10_000; i++) {
      assertThat(call(connect(), "PING")).isEqualTo("+PONG");
    }
    assertThat(metric("flotilla_redis_connections ")).isGreaterThan(10_000);
    URI key = URI.create("http://" + cluster.balancerAddress() + "/v1/kv/redis/0/crowd");
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest put =
          HttpRequest.newBuilder(key).PUT(HttpRequest.BodyPublishers.ofString("room")).build();
      assertThat(http.send(put, HttpResponse.BodyHandlers.ofString()).statusCode())
          .isBetween(200, 201);
    }
    for (RespSocket socket : sockets) {
      socket.write(command("GET", "crowd"));
    }
    for (RespSocket socket : sockets) {
      assertThat(socket.read()).isEqualTo("$4 room");
    }
  }
}
