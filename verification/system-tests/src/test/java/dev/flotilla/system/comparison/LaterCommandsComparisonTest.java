package dev.flotilla.system.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.command.MissingCommands;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares the replies and notifications of the commands after Redis 7.2 with Redis 8.8 and Valkey
 * 9.1.
 */
@Tag("slow")
class LaterCommandsComparisonTest {
  private static final long SEED = Long.getLong("flotilla.comparison.seed", 1);
  private static final int ROUNDS = Integer.getInteger("flotilla.comparison.rounds", 1);

  @TempDir private static Path temp;
  private static InJvmCluster cluster;
  private static int port;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    port = FreePorts.base();
    cluster =
        ClusterBuilder.in(temp)
            .nodes(1)
            .group("g1", "n1")
            .group("g2", "n1")
            .balancer("redis: '127.0.0.1:" + port + "'")
            .inThisJvm();
    cluster.awaitReady();
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "redis8-string, delex|digest|msetex",
    "redis8-stream, x.*",
    "redis8-hash, h.*",
    "valkey9, delifeq"
  })
  void repliesAndEventsAreTheSame(String section, String covered, @TempDir Path directory)
      throws IOException {
    try (ReferenceRedis reference =
        section.startsWith(RandomCommands.VALKEY)
            ? ReferenceRedis.valkey(directory)
            : ReferenceRedis.redis8(directory)) {
      for (int protocol = 2; protocol <= 3; protocol++) {
        try (ServerPair writers = new ServerPair(reference.port(), port, protocol);
            ServerPair subscribers = new ServerPair(reference.port(), port, 2)) {
          writers.flushAll();
          writers.run("CONFIG", "SET", "notify-keyspace-events", "AKEn");
          subscribers.run("PSUBSCRIBE", "__key*");
          compareEvents(writers, subscribers, List.of());
          RandomCommands commands =
              new RandomCommands(SEED * 10 + protocol, false, List.of(section));
          for (int i = 0; i < 60 * ROUNDS; i++) {
            List<List<String>> pipeline = commands.pipeline();
            compareEvents(writers, subscribers, writers.run(pipeline) ? pipeline : List.of());
          }
          List<String> names =
              RandomCommands.laterCommands().stream()
                  .filter(name -> name.matches(covered))
                  .toList();
          for (String name : names) {
            RedisComparisonTest.compareRows(writers, name);
          }
          writers.assertAgreed(SEED);
          assertThat(writers.succeeded).containsAll(names);
        }
      }
    }
  }

  @Test
  void whatIsMissingIsListedAndSaysSo(@TempDir Path directory) throws IOException {
    try (ReferenceRedis reference = ReferenceRedis.redis8(directory);
        ServerPair pair = new ServerPair(reference.port(), port, 2)) {
      Set<String> theirs = documented(pair.redis.call("COMMAND", "DOCS"));
      Set<String> ours = documented(pair.ours.call("COMMAND", "DOCS"));
      ours.add("CLIENT KILL SLAVE"); // accepted as the old word for REPLICA
      List<String> missing =
          theirs.stream()
              .filter(name -> !ours.contains(name))
              .filter(name -> !name.contains(" ") || ours.contains(name.replaceFirst(" \\S*$", "")))
              .toList();

      assertThat(missing)
          .containsExactlyInAnyOrderElementsOf(
              Stream.concat(MissingCommands.COMMANDS.stream(), MissingCommands.OPTIONS.stream())
                  .toList());
      for (String name : MissingCommands.COMMANDS) {
        assertThat(pair.ours.call(name.split(" ")).text()).contains("not supported");
      }
    }
  }

  /** Returns each command and subcommand of COMMAND DOCS, alone and with each of its keywords. */
  private static Set<String> documented(Frame docs) {
    Set<String> names = new TreeSet<>();
    for (int i = 0; i < docs.items().size(); i += 2) {
      String name = docs.items().get(i).text().replace('|', ' ').toUpperCase(Locale.ROOT);
      names.add(name);
      addKeywords(name, docs.items().get(i + 1), names);
    }
    return names;
  }

  private static void addKeywords(String command, Frame fields, Set<String> names) {
    for (int i = 0; i < fields.items().size(); i += 2) {
      Frame value = fields.items().get(i + 1);
      switch (fields.items().get(i).text()) {
        case "token" -> names.add(command + " " + value.text().toUpperCase(Locale.ROOT));
        case "arguments" -> value.items().forEach(item -> addKeywords(command, item, names));
        case "subcommands" -> names.addAll(documented(value));
        default -> {}
      }
    }
  }

  @Test
  void fieldsExpireWithTheSameEvents(@TempDir Path directory) throws IOException {
    try (ReferenceRedis reference = ReferenceRedis.redis8(directory);
        ServerPair writers = new ServerPair(reference.port(), port, 2);
        ServerPair subscribers = new ServerPair(reference.port(), port, 2)) {
      writers.run("CONFIG", "SET", "notify-keyspace-events", "AKEn");
      subscribers.run("SUBSCRIBE", "__keyspace@0__:brief");
      writers.run("HSET", "brief", "a", "1", "b", "2");
      writers.run("HPEXPIRE", "brief", "1", "FIELDS", "1", "a");
      assertEvents(subscribers, "new", "hset", "hexpire", "hexpired");
      writers.run("HPEXPIRE", "brief", "1", "FIELDS", "1", "b");
      assertEvents(subscribers, "hexpire", "hexpired", "del");
      writers.assertAgreed(SEED);
    }
  }

  private static void assertEvents(ServerPair subscribers, String... events) throws IOException {
    for (String event : events) {
      assertThat(subscribers.ours.read().texts())
          .isEqualTo(subscribers.redis.read().texts())
          .endsWith(event);
    }
  }

  @Test
  void dumpsCarryDeadlinesFromValkeyAndBothWaysWithRedis(@TempDir Path one, @TempDir Path other)
      throws IOException {
    try (ReferenceRedis redis = ReferenceRedis.redis8(one);
        ReferenceRedis valkey = ReferenceRedis.valkey(other);
        ServerPair pair = new ServerPair(redis.port(), port, 2);
        FrameSocket first = new FrameSocket(valkey.port())) {
      first.call("HSET", "dumped", "a", "1", "b", "2", "c", "3");
      first.call("HPEXPIREAT", "dumped", "4000000000001", "FIELDS", "1", "b");
      first.call("HPEXPIREAT", "dumped", "5000000000000", "FIELDS", "1", "c");
      FrameSocket from = first;
      for (FrameSocket to : List.of(pair.ours, pair.redis, pair.ours)) {
        assertThat(
                to.call("RESTORE", "dumped", "0", from.call("DUMP", "dumped").text(), "REPLACE")
                    .text())
            .isEqualTo("OK");
        assertThat(to.call("HPEXPIRETIME", "dumped", "FIELDS", "3", "a", "b", "c").texts())
            .containsExactly("-1", "4000000000001", "5000000000000");
        assertThat(to.call("HEXPIRETIME", "dumped", "FIELDS", "1", "b").texts())
            .containsExactly("4000000001");
        from = to;
      }
    }
  }

  /**
   * Compares the keyspace events of both servers. An empty pipeline only discards them, because the
   * servers send different events for a flush.
   */
  private static void compareEvents(
      ServerPair writers, ServerPair subscribers, List<List<String>> pipeline) throws IOException {
    var expected = SignalsComparisonTest.events(writers.redis, subscribers.redis, Set.of());
    var actual = SignalsComparisonTest.events(writers.ours, subscribers.ours, expected.keySet());
    for (String key :
        Stream.concat(expected.keySet().stream(), actual.keySet().stream()).toList()) {
      if (!pipeline.isEmpty() && !Objects.equals(expected.get(key), actual.get(key))) {
        String name = key.substring(key.indexOf(':') + 1);
        writers.note(
            List.of("events of " + name),
            "Redis sends %s and the port %s after %s"
                .formatted(
                    expected.get(key),
                    actual.get(key),
                    pipeline.stream()
                        .filter(command -> command.contains(name))
                        .map(ReplyRules::printable)
                        .toList()));
      }
    }
  }
}
