package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** Makes random values of every type and size, and describes a server's keys for comparisons. */
record RandomKeys(Random random, boolean hasGroups, boolean hasFieldExpiry) {
  static final List<String> TYPES = List.of("string", "list", "set", "hash", "zset", "stream");

  /** A large value exceeds one request to the cluster, and one MULTI of a live copy. */
  List<String> commands(String key, String type, boolean isLarge) {
    int count = isLarge ? 50 : random.nextInt(8) == 0 ? 300 : random.nextInt(1, 5);
    List<String> commands = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      String text = "\u00ff" + random.nextInt() + "x".repeat(isLarge ? 90_000 : random.nextInt(30));
      commands.add(
          switch (type) {
            case "string" -> "APPEND %s %s".formatted(key, text);
            case "list" -> "RPUSH %s %s".formatted(key, text);
            case "set" -> "SADD %s %s".formatted(key, text);
            case "hash" -> "HSET %s f%d %s".formatted(key, i, text);
            case "zset" -> "ZADD %s %d %s".formatted(key, random.nextInt(-9, 9), text);
            default -> "XADD %s %d-1 f %s".formatted(key, i, text);
          });
    }
    if (type.equals("stream") && hasGroups && random.nextBoolean()) {
      commands.add("XGROUP CREATE %s g 0".formatted(key));
      commands.add("XREADGROUP GROUP g c COUNT 2 STREAMS %s >".formatted(key));
    }
    if (type.equals("hash") && hasFieldExpiry && random.nextBoolean()) {
      commands.add("HEXPIREAT %s %d FIELDS 1 f1".formatted(key, farSecond()));
    }
    if (random.nextInt(3) == 0) {
      commands.add("EXPIREAT %s %d".formatted(key, farSecond()));
    }
    return commands;
  }

  private long farSecond() {
    return 4_000_000_000L + 100L * random.nextInt(1_000_000);
  }

  static void run(RespSocket server, List<String> commands) throws IOException {
    for (String command : commands) {
      server.write(RespSocket.command(command.split(" ", -1)));
    }
    for (int i = 0; i < commands.size(); i++) {
      assertThat(server.read()).doesNotStartWith("-");
    }
  }

  /** Returns each key's type, expiry and a hash of its value, without any code of the copies. */
  Map<String, String> describe(RespSocket server) throws IOException {
    Map<String, String> keys = new TreeMap<>();
    for (String key : words(server.call("KEYS *"))) {
      String type = server.call("TYPE " + key);
      String expiry = server.call("PEXPIRETIME " + key);
      keys.put(key, type + expiry + "#" + value(server, type, key).hashCode());
    }
    return keys;
  }

  private Object value(RespSocket server, String type, String key) throws IOException {
    return switch (type) {
      case "+string" -> server.call("GET " + key);
      case "+list" -> server.call("LRANGE " + key + " 0 -1");
      case "+zset" -> server.call("ZRANGE " + key + " 0 -1 WITHSCORES");
      case "+set" -> words(server.call("SMEMBERS " + key)).stream().sorted().toList();
      case "+hash" ->
          words(server.call("HGETALL " + key)).stream()
                  .gather(Gatherers.windowFixed(2))
                  .map(List::toString)
                  .sorted()
                  .toList()
              + (hasFieldExpiry ? server.call("HPEXPIRETIME " + key + " FIELDS 1 f1") : "");
      default ->
          server.call("XRANGE " + key + " - +")
              + (hasGroups ? server.call("XPENDING " + key + " g").replaceAll("^-.*", "") : "");
    };
  }

  private static List<String> words(String reply) {
    return Stream.of(reply.split(" ", -1)).filter(word -> !word.matches("[*$]\\d+")).toList();
  }
}
