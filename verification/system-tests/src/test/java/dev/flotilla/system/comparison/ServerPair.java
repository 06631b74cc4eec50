package dev.flotilla.system.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sends the same commands to Redis and to Flotilla's Redis port, and collects the differences. */
final class ServerPair implements AutoCloseable {
  private static final int MAX_DIFFERENCES = 40;

  final FrameSocket redis;
  final FrameSocket ours;

  /** The commands that have succeeded at least once, named as in COMMAND LIST. */
  final Set<String> succeeded = new TreeSet<>();

  private final Map<String, String> differences = new TreeMap<>();
  private final List<List<String>> queued = new ArrayList<>();
  private final boolean isValkey;
  private int sent;

  ServerPair(int redisPort, int ourPort, int protocol) throws IOException {
    redis = new FrameSocket(redisPort);
    ours = new FrameSocket(ourPort);
    for (FrameSocket server : List.of(redis, ours)) {
      assertThat(server.call("HELLO", "" + protocol).type()).isEqualTo(protocol == 3 ? '%' : '*');
    }
    String info = redis.call("INFO", "server").text();
    isValkey = info.contains("server_name:valkey");
  }

  void flushAll() throws IOException {
    for (FrameSocket server : List.of(redis, ours)) {
      assertThat(server.call("FLUSHALL").text())
          .as(() -> (server == redis ? "Redis" : "our") + " FLUSHALL after " + differences.values())
          .isEqualTo("OK");
    }
    succeeded.add("flushall");
  }

  /**
   * Returns whether both servers reply alike. After a difference, both are flushed to avoid
   * follow-on differences.
   */
  boolean run(List<List<String>> pipeline) throws IOException {
    redis.send(pipeline.stream().flatMap(ServerPair::withSweep).toList());
    ours.send(pipeline);
    boolean agree = true;
    for (List<String> command : pipeline) {
      sent++;
      if (countsKeys(command)) {
        redis.read();
      }
      Frame expected = redis.read();
      Frame actual = ours.read();
      agree = agree && compare(command, expected, actual);
    }
    if (!agree) {
      queued.clear();
      flushAll();
    }
    return agree;
  }

  /** Adds a SCAN before DBSIZE, because Redis counts an expired key until something accesses it. */
  private static Stream<List<String>> withSweep(List<String> command) {
    return countsKeys(command)
        ? Stream.of(List.of("SCAN", "0", "COUNT", "100000"), command)
        : Stream.of(command);
  }

  private static boolean countsKeys(List<String> command) {
    return command.getFirst().equalsIgnoreCase("DBSIZE");
  }

  boolean run(String... command) throws IOException {
    return run(List.of(List.of(command)));
  }

  private boolean compare(List<String> command, Frame expected, Frame actual) {
    String name = command.getFirst().toLowerCase(Locale.ROOT);
    if (expected.type() == '+' && expected.text().equals("QUEUED") && expected.equals(actual)) {
      return queued.add(command);
    }
    if (name.equals("multi") && !expected.isError()) {
      queued.clear();
    }
    if (!expected.isError()) {
      succeeded.add(name);
      succeeded.add(
          command.size() > 1 ? name + "|" + command.get(1).toLowerCase(Locale.ROOT) : name);
    }
    if (name.equals("exec")
        && expected.type() == '*'
        && actual.type() == '*'
        && expected.items().size() == actual.items().size()) {
      return IntStream.range(0, queued.size())
          .allMatch(i -> compare(queued.get(i), expected.items().get(i), actual.items().get(i)));
    }
    return note(command, ReplyRules.difference(command, expected, inWordsOfRedis(actual)));
  }

  private Frame inWordsOfRedis(Frame actual) {
    if (isValkey && actual.isError()) {
      // Valkey's errors of scripts name neither the script's hash nor Redis.
      return actual.with(
          actual
              .text()
              .replaceFirst("(?<= script: )[0-9a-f]{40}, ", "")
              .replace("Redis command", "command"));
    }
    return actual;
  }

  /**
   * Records at most one difference per command name, and returns whether {@code difference} is
   * null.
   */
  boolean note(List<String> command, @Nullable String difference) {
    if (difference != null) {
      String name = RandomCommands.unwrapped(command).getFirst().toUpperCase(Locale.ROOT);
      String words = ReplyRules.printable(command);
      differences.putIfAbsent(
          name + " " + (name.equals("COMMAND") ? words : ""),
          "command %d, %s: %s".formatted(sent, words, difference));
    }
    return difference == null;
  }

  /** Compares every key of database 0, and what whole scans return. */
  void compareKeys(String pattern) throws IOException {
    if (!run("KEYS", "*") || !compareScans(List.of("SCAN"), pattern, 1)) {
      return;
    }
    for (String key : redis.call("KEYS", "*").texts().stream().sorted().toList()) {
      String type = redis.call("TYPE", key).text();
      List<String> read =
          switch (type) {
            case "hash" -> List.of("HGETALL", key);
            case "list" -> List.of("LRANGE", key, "0", "-1");
            case "set" -> List.of("SMEMBERS", key);
            case "zset" -> List.of("ZRANGE", key, "0", "-1", "WITHSCORES");
            case "stream" -> List.of("XRANGE", key, "-", "+");
            default -> List.of("GET", key);
          };
      if (type.equals("stream")) {
        run("XINFO", "STREAM", key, "FULL", "COUNT", "0");
      }
      if (run(List.of(read, List.of("PTTL", key))) && type.matches("hash|z?set")) {
        String scan = type.toUpperCase(Locale.ROOT).charAt(0) + "SCAN";
        compareScans(List.of(scan, key), pattern, type.equals("set") ? 1 : 2);
      }
    }
  }

  private boolean compareScans(List<String> start, String pattern, int run) throws IOException {
    Frame expected = scanned(redis, start, pattern, run);
    return note(
        Stream.concat(start.stream(), Stream.of("...", pattern)).toList(),
        ReplyRules.difference(expected, inWordsOfRedis(scanned(ours, start, pattern, run))));
  }

  private static Frame scanned(FrameSocket server, List<String> start, String pattern, int run)
      throws IOException {
    List<Frame> items = new ArrayList<>();
    String cursor = "0";
    do {
      Frame page =
          server.call(
              Stream.concat(start.stream(), Stream.of(cursor, "MATCH", pattern, "COUNT", "700"))
                  .toList());
      if (page.isError()) {
        return page;
      }
      cursor = page.items().getFirst().text();
      items.addAll(page.items().getLast().items());
    } while (!cursor.equals("0"));
    return ReplyRules.sorted(new Frame('*', "", items), run);
  }

  boolean hasSeenEnough() {
    return differences.size() >= MAX_DIFFERENCES;
  }

  void assertAgreed(long seed) {
    if (!differences.isEmpty()) {
      throw new AssertionError(
          "with -Dflotilla.comparison.seed="
              + seed
              + ":\n"
              + String.join("\n", differences.values()));
    }
  }

  @Override
  public void close() throws IOException {
    redis.close();
    ours.close();
  }
}
