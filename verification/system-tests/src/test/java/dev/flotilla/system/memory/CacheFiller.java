package dev.flotilla.system.memory;

import static dev.flotilla.system.memory.Values.MEBIBYTE;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.memory.SizedCluster.Port;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Fills every cache of a balancer by ordinary use, each with more than it holds. Tracked keys and
 * recent events are kept only for connected clients, which therefore stay until {@link #close}.
 */
final class CacheFiller implements AutoCloseable {
  private static final String RECORD = Values.letters("record", 10_000);
  private static final int RECORDS_PER_MEBIBYTE = 100;
  private static final String ELEMENT = Values.letters("element", 1_000);
  private static final int ELEMENTS_PER_MEBIBYTE = 1_000;
  private static final int LIST_MEBIBYTES = 36;
  private static final int SCRIPTS = 120;
  private static final int LIBRARIES = 60;
  private static final int TRACKED_KEYS = 30_000;
  private static final int KEYS_PER_COMMAND = 500;
  private static final int EVENT_MEBIBYTES = 9;

  /** About 100 kB of Lua, which takes about three times that when it is compiled. */
  private static final String LUA =
      IntStream.range(0, 1_500)
          .mapToObj(
              "if ARGV[1]=='c%1$s' then return redis.call('HGET',KEYS[1],'f%1$s') end\n"::formatted)
          .collect(Collectors.joining());

  private final SizedCluster cluster;
  private final List<RespSocket> staying = new ArrayList<>();

  /** Writes the data that {@link #fill} reads. */
  CacheFiller(SizedCluster cluster) throws IOException {
    this.cluster = cluster;
    try (RespSocket socket = cluster.connect(Port.REDIS)) {
      for (int mebibyte = 0; mebibyte < recordMebibytes(); mebibyte++) {
        int first = mebibyte * RECORDS_PER_MEBIBYTE;
        socket.write(
            Resp.command(
                "MSET",
                first,
                first + RECORDS_PER_MEBIBYTE,
                i -> Stream.of("record:" + i, RECORD)));
        Resp.expect(socket, "+OK");
      }
      String push = Resp.command("RPUSH pages", 0, ELEMENTS_PER_MEBIBYTE, _ -> Stream.of(ELEMENT));
      for (int mebibyte = 0; mebibyte < LIST_MEBIBYTES; mebibyte++) {
        Resp.expect(socket.write(push), ":");
      }
    }
  }

  /** The record cache has a sixth of the heap. */
  private int recordMebibytes() {
    return cluster.heapMebibytes() / 5;
  }

  void fill() throws IOException {
    try {
      fillEach();
    } catch (IOException e) {
      // The balancer's log explains more than a broken connection does.
      cluster.assertBalancerSurvived();
      throw e;
    }
  }

  private void fillEach() throws IOException {
    readRecords();
    try (RespSocket socket = cluster.connect(Port.REDIS)) {
      readPages(socket);
      compileLua(socket);
    }
    trackKeys();
    String event = Values.letters("event", MEBIBYTE);
    sendEvents(Port.HTTP, Http.get("/v1/kv:watch?key=recent"), Http.put("recent", event));
    sendEvents(Port.ETCD, Http.etcdWatch("recent", 1), Http.etcdPut("recent", event));
    long cachedBytes =
        cluster.metrics("flotilla_balancer_memory_account_bytes").entrySet().stream()
            .filter(account -> account.getKey().contains("_cache"))
            .mapToLong(Map.Entry::getValue)
            .sum();
    // Together they may have a little less than half of the heap.
    assertThat(cachedBytes)
        .as("the caches")
        .isGreaterThan(cluster.heapMebibytes() * 3L * MEBIBYTE / 8);
  }

  /** Each event loop has its own cache, and consecutive connections go to different loops. */
  private void readRecords() throws IOException {
    int records = recordMebibytes() * RECORDS_PER_MEBIBYTE / SizedCluster.EVENT_LOOPS;
    for (int loop = 0; loop < SizedCluster.EVENT_LOOPS; loop++) {
      try (RespSocket socket = cluster.connect(Port.REDIS)) {
        for (int i = loop * records; i < (loop + 1) * records; i++) {
          socket.write(command("GET", "record:" + i));
        }
        for (int i = 0; i < records; i++) {
          Resp.expect(socket, Values.bulk(RECORD));
        }
      }
    }
  }

  private static void readPages(RespSocket socket) throws IOException {
    for (int mebibyte = 0; mebibyte < LIST_MEBIBYTES; mebibyte++) {
      int first = mebibyte * ELEMENTS_PER_MEBIBYTE;
      socket.write(
          command("LRANGE", "pages", "" + first, "" + (first + ELEMENTS_PER_MEBIBYTE - 1)));
      Resp.expect(socket, "*" + ELEMENTS_PER_MEBIBYTE + " " + Values.bulk(ELEMENT));
    }
  }

  private static void compileLua(RespSocket socket) throws IOException {
    for (int i = 0; i < SCRIPTS; i++) {
      Resp.expect(socket.write(command("EVAL", LUA + "return " + i, "1", "hash", "none")), ":" + i);
    }
    // The cache also keeps the versions that were replaced.
    String library =
        "#!lua name=library\nredis.register_function('f', function(KEYS, ARGV) %s return %s end)";
    for (int i = 0; i < LIBRARIES; i++) {
      socket.write(command("FUNCTION", "LOAD", "REPLACE", library.formatted(LUA, i)));
      Resp.expect(socket, Values.bulk("library"));
    }
  }

  private void trackKeys() throws IOException {
    RespSocket socket = cluster.connect(Port.REDIS);
    staying.add(socket);
    Resp.expect(
        socket.write(command("HELLO", "3") + command("CLIENT", "TRACKING", "ON")), "%", "+OK");
    String prefix = Values.letters("tracked", 900);
    for (int first = 0; first < TRACKED_KEYS; first += KEYS_PER_COMMAND) {
      socket.write(
          Resp.command("MGET", first, first + KEYS_PER_COMMAND, i -> Stream.of(prefix + i)));
      Resp.expect(socket, "*" + KEYS_PER_COMMAND);
    }
    keepReading(socket);
  }

  private void sendEvents(Port port, String watch, String put) throws IOException {
    RespSocket watcher = cluster.connect(port).write(watch);
    staying.add(watcher);
    new Http(watcher)
        .expectInStream(port == Port.HTTP ? "event: position" : "\"created\":true", "");
    keepReading(watcher);
    try (RespSocket writer = cluster.connect(port)) {
      for (int i = 0; i < EVENT_MEBIBYTES; i++) {
        new Http(writer.write(put)).body();
      }
    }
  }

  private static void keepReading(RespSocket connection) throws IOException {
    connection.socket().setSoTimeout(0);
    Thread.startVirtualThread(() -> {
      try {
        connection.socket().getInputStream().transferTo(OutputStream.nullOutputStream());
      } catch (IOException e) {
        // The connection was closed.
      }
    });
  }

  /** Disconnects the clients. The caches may be filled again afterwards. */
  @Override
  public void close() throws IOException {
    for (RespSocket connection : staying) {
      connection.close();
    }
    staying.clear();
  }
}
