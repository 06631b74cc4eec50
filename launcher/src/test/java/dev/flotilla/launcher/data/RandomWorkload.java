package dev.flotilla.launcher.data;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Random commands on keys of every type in two databases, and a full dump that is independent of
 * the copy code under test.
 */
final class RandomWorkload {
  /** Makes the collections whose names end in 0 large enough to be synchronised incrementally. */
  private static final String FILL =
      """
      for i = 1, 1100 do
        redis.call('rpush', 'list0', i)
        redis.call('sadd', 'set0', i)
        redis.call('hset', 'hash0', i, i)
        redis.call('zadd', 'zset0', i, i)
        redis.call('xadd', 'stream0', i .. '-0', 'n', i)
      end
      redis.call('xgroup', 'create', 'stream0', 'g0', 0)
      redis.call('xreadgroup', 'group', 'g0', 'c0', 'count', 20, 'streams', 'stream0', '>')
      """;

  private static final List<String> TYPES =
      List.of("string", "list", "set", "hash", "zset", "stream");

  // In a command, # is 0 or 1, % is up to 30, + is a rising number, and @ is the name of a type.
  private static final List<String> SILENT =
      List.of(
          "XACK stream# g# %-0",
          "XACK stream0 g0 %-0 %-0",
          "XREADGROUP GROUP g# c0 COUNT 2 STREAMS stream# >",
          "XREADGROUP GROUP g0 c0 COUNT 1 NOACK STREAMS stream0 >",
          "XCLAIM stream0 g0 c0 0 %-0",
          "XAUTOCLAIM stream# g# c0 0 0 COUNT 2");
  private static final List<String> REPORTED =
      List.of(
          "SET string% +",
          "INCR string#",
          "DEL string%",
          "RPUSH list# +",
          "LPOP list#",
          "LPUSH list# + %",
          "RPOP list# 2",
          "LSET list0 % +",
          "SADD set# +",
          "SREM set# %",
          "HSET hash# % +",
          "HDEL hash# %",
          "ZINCRBY zset# 7 %",
          "ZREM zset# %",
          "XADD stream# +-0 n +",
          "XADD stream0 +-0 n +",
          "XDEL stream# %-0",
          "XTRIM stream0 MINID %",
          "XGROUP CREATE stream# g# 0 MKSTREAM",
          "XGROUP DESTROY stream# g1",
          "XGROUP SETID stream# g1 %-0",
          "XGROUP DELCONSUMER stream# g# c1",
          "XCLAIM stream0 g0 c1 0 %-0",
          "EXPIREAT @# 41%0000000",
          "PERSIST @#",
          "RENAME @1 @2",
          "COPY @# @2 REPLACE",
          "MOVE @1 3",
          "DEL @1");

  private final Random random;
  private long counter = 2_000;

  RandomWorkload(Random random) {
    this.random = random;
  }

  static void fill(RespSocket server) throws IOException {
    CopyRig.script(server, FILL);
  }

  void write(RespSocket server, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      run(server, random.nextInt(4) == 0 ? SILENT : REPORTED);
    }
  }

  void writeSilently(RespSocket server, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      run(server, SILENT);
    }
  }

  /** Errors, such as for a missing group, are part of the workload. */
  private void run(RespSocket server, List<String> commands) throws IOException {
    server.call(
        Pattern.compile("[#%+@]")
            .matcher(commands.get(random.nextInt(commands.size())))
            .replaceAll(mark ->
                switch (mark.group()) {
                  case "#" -> "" + random.nextInt(2);
                  case "%" -> "" + random.nextInt(1, 31);
                  case "+" -> "" + ++counter;
                  default -> TYPES.get(random.nextInt(TYPES.size()));
                }));
  }

  static Map<String, String> dump(RespSocket server) throws IOException {
    Map<String, String> dump = new TreeMap<>();
    for (int database : List.of(3, 0)) {
      server.call("SELECT " + database);
      for (String key : words(server.call("KEYS *"))) {
        String type = server.call("TYPE " + key);
        dump.put(
            database + "/" + key,
            type + server.call("PEXPIRETIME " + key) + value(server, type, key));
      }
    }
    return dump;
  }

  private static Object value(RespSocket server, String type, String key) throws IOException {
    return switch (type) {
      case "+string" -> server.call("GET " + key);
      case "+list" -> server.call("LRANGE " + key + " 0 -1");
      case "+zset" -> server.call("ZRANGE " + key + " 0 -1 WITHSCORES");
      case "+set" -> new TreeSet<>(words(server.call("SMEMBERS " + key)));
      case "+hash" ->
          words(server.call("HGETALL " + key)).stream()
              .gather(Gatherers.windowFixed(2))
              .map(List::toString)
              .sorted()
              .toList();
      // Layouts and times differ, and releases of Redis estimate the lag differently.
      default ->
          String.join(
                  " ",
                  words(
                      server.call("XINFO STREAM " + key + " FULL COUNT 0").replace("$-1", "null")))
              .replaceAll(" (radix-tree-\\w+|\\w+-time|lag) \\S+| :\\d{13}", "");
    };
  }

  private static List<String> words(String reply) {
    return Stream.of(reply.split(" ", -1)).filter(word -> !word.matches("[*$]\\d+")).toList();
  }
}
