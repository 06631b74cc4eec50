package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.RedisCallers.call;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Writes and reads data in every storage format introduced by feature level 6, through a Redis
 * port.
 */
final class NewForms {
  /**
   * Streams with consumer groups. Every other stream has many pages of entries and of pending
   * entries.
   */
  static final List<String> STREAMS = List.of("s0", "s1", "s2", "s3", "s4", "s5");

  static final String LARGEST = largest(1);

  private static final String EVENTS = "g$E";
  private static final String LIBRARY =
      "#!lua name=shop\nredis.register_function('price', function() return 42 end)";

  private NewForms() {}

  /** Random bytes, which nothing compresses. */
  static String largest(int seed) {
    byte[] bytes = new byte[ValueLimits.MAX_BYTES];
    new Random(seed).nextBytes(bytes);
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  static RespSocket connect(int port) throws IOException {
    return new RespSocket(new Socket(), port);
  }

  /** Runs a command and asserts that it succeeds, without printing a large value on failure. */
  static void succeed(RespSocket socket, String... words) throws IOException {
    String reply = call(socket, words);
    assertThat(reply.substring(0, Math.min(200, reply.length())))
        .as(words[0])
        .doesNotStartWith("-")
        .doesNotContain("-ERR", RespSocket.CLOSED);
  }

  static void write(int port) throws IOException {
    try (RespSocket socket = connect(port)) {
      succeed(socket, "CONFIG", "SET", "notify-keyspace-events", EVENTS);
      succeed(socket, "FUNCTION", "LOAD", LIBRARY);
      for (int i = 0; i < STREAMS.size(); i++) {
        writeStream(socket, STREAMS.get(i), i % 2 == 0 ? 3 : 1_500);
      }
      succeed(socket, "PFADD", "sparse", "a", "b", "c");
      succeed(
          socket,
          "EVAL",
          "local all = {} for i = 1, 5000 do all[i] = i end return redis.call('pfadd', 'dense', unpack(all))",
          "0");
      succeed(socket, "SPUBLISH", "news", "early");
      succeed(socket, "SET", "string", LARGEST);
      succeed(socket, "HSET", "hash", "one", LARGEST, "small", "1");
      succeed(socket, "HSET", "hash", "other", largest(2));
      succeed(socket, "XADD", "entry", "1-1", "field", LARGEST);
    }
  }

  private static void writeStream(RespSocket socket, String key, int entries) throws IOException {
    String add =
        "for i = 1, %d do redis.call('xadd', KEYS[1], i .. '-1', 'f', i) end".formatted(entries);
    succeed(socket, "EVAL", add, "1", key);
    succeed(socket, "XGROUP", "CREATE", key, "idle", "$");
    succeed(socket, "XGROUP", "CREATE", key, "busy", "0");
    succeed(
        socket,
        "XREADGROUP",
        "GROUP",
        "busy",
        "ann",
        "COUNT",
        "" + (entries - 1),
        "STREAMS",
        key,
        ">");
    succeed(socket, "XACK", key, "busy", "1-1");
    succeed(socket, "XCLAIM", key, "busy", "bob", "0", "2-1");
  }

  /** Reads the data back and returns the replies by command. */
  static Map<String, String> read(int port) throws IOException {
    List<String> reads =
        new ArrayList<>(
            List.of(
                "FUNCTION LIST WITHCODE",
                "FCALL price 0",
                "PFCOUNT sparse dense",
                "MGET sparse dense",
                "GET string",
                "HMGET hash one small other",
                "XRANGE entry - +",
                "DBSIZE"));
    STREAMS.forEach(key -> reads.add("XINFO STREAM " + key + " FULL COUNT 0"));
    Map<String, String> replies = new TreeMap<>();
    try (RespSocket socket = connect(port)) {
      for (String read : reads) {
        String reply = socket.call(read);
        assertThat(reply.startsWith("-") ? reply : "").as(read).isEmpty();
        replies.put(read, reply);
      }
    }
    return replies;
  }

  static void assertSame(int port, Map<String, String> expected) throws IOException {
    Map<String, String> found = read(port);
    assertThat(expected.keySet())
        .filteredOn(read -> !expected.get(read).equals(found.get(read)))
        .as("replies that differ")
        .isEmpty();
  }

  /** The setting for notifications is there and has its effect, and sharded channels deliver. */
  static void assertMessagesArrive(int port) throws IOException {
    try (RespSocket writer = connect(port);
        RespSocket subscriber = connect(port)) {
      await()
          .atMost(RedisCluster.PATIENCE)
          .until(() -> writer.call("CONFIG GET notify-keyspace-events").endsWith(" " + EVENTS));
      succeed(subscriber, "SSUBSCRIBE", "news");
      succeed(writer, "SPUBLISH", "news", "late");
      assertThat(subscriber.read()).isEqualTo("*3 $8 smessage $4 news $4 late");

      succeed(subscriber, "SUBSCRIBE", "__keyevent@1__:incrby");
      succeed(writer, "SELECT", "1");
      succeed(writer, "INCR", "noted");
      assertThat(subscriber.read()).endsWith(":incrby $5 noted");
    }
  }
}
