package dev.flotilla.system.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares server pushes with those of Redis 7.4: keyspace notifications, Pub/Sub messages and
 * invalidations.
 */
@Tag("slow")
class SignalsComparisonTest {

  private static final long SEED = Long.getLong("flotilla.comparison.seed", 1);
  private static final int ROUNDS = Integer.getInteger("flotilla.comparison.rounds", 1);

  /**
   * Marker keys, enough for each group to own one. A group's events are ordered, so a marker's
   * event follows all earlier ones.
   */
  private static final List<String> MARKS =
      IntStream.range(0, 12).mapToObj(i -> "mark:" + i).toList();

  @TempDir private static Path temp;
  private static ReferenceRedis redis;
  private static InJvmCluster cluster;
  private static int port;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    redis = ReferenceRedis.redis74(temp);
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
    if (redis != null) {
      redis.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  private static ServerPair connect(int protocol) throws IOException {
    return new ServerPair(redis.port(), port, protocol);
  }

  @Test
  void everyCommandSendsTheEventsThatRedisSends() throws IOException {
    SplittableRandom random = new SplittableRandom(SEED);
    Map<String, String> differences = new TreeMap<>();
    Set<String> seen = new TreeSet<>();
    try (ServerPair writers = connect(2);
        ServerPair subscribers = connect(2)) {
      writers.flushAll();
      // With the flag A, Redis omits n from CONFIG GET although it is in effect. So compare without
      // n.
      writers.run("CONFIG", "SET", "notify-keyspace-events", "AKE");
      writers.run("CONFIG", "GET", "notify-keyspace-events");
      writers.run("CONFIG", "SET", "notify-keyspace-events", "AKEn");
      subscribers.redis.call("PSUBSCRIBE", "__key*");
      subscribers.ours.call("PSUBSCRIBE", "__key*");
      for (String section : RandomCommands.sections()) {
        if (section.matches("server|function")) {
          continue;
        }
        RandomCommands commands = new RandomCommands(random.nextLong(), false, List.of(section));
        for (int i = 0; i < 25 * ROUNDS; i++) {
          List<List<String>> pipeline = commands.pipeline();
          boolean agreed = writers.run(pipeline);
          Map<String, List<String>> expected = events(writers.redis, subscribers.redis, Set.of());
          Map<String, List<String>> actual =
              events(writers.ours, subscribers.ours, expected.keySet());
          expected.values().forEach(seen::addAll);
          for (String key :
              Stream.concat(expected.keySet().stream(), actual.keySet().stream()).toList()) {
            if (agreed && !Objects.equals(expected.get(key), actual.get(key))) {
              String name = key.substring(key.indexOf(':') + 1);
              differences.putIfAbsent(
                  section + i,
                  "%s: Redis sends %s and the port %s after %s"
                      .formatted(
                          key,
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
      writers.run("CONFIG", "SET", "notify-keyspace-events", "");

      assertThat(differences.values()).as("with the seed %d", SEED).isEmpty();
      writers.assertAgreed(SEED);
      assertThat(seen).hasSizeGreaterThan(45);
    }
  }

  /** The events so far, by the kind of channel, the database and the key. */
  static Map<String, List<String>> events(
      FrameSocket writer, FrameSocket subscriber, Set<String> awaited) throws IOException {
    // This read waits until the last commit's locks are released, which emits their events.
    List<String> read = new ArrayList<>(List.of("EXISTS", "none"));
    awaited.forEach(key -> read.add(key.substring(key.indexOf(':') + 1)));
    writer.call(read);
    writer.call(
        Stream.concat(Stream.of("MSET"), MARKS.stream().flatMap(key -> Stream.of(key, "")))
            .toList());
    Map<String, List<String>> events = new TreeMap<>();
    for (int marks = 0; marks < 2 * MARKS.size(); ) {
      List<String> message = subscriber.read().texts();
      String[] channel = message.get(2).split(":", 2);
      boolean ofKey = channel[0].startsWith("__keyspace");
      String key = ofKey ? channel[1] : message.get(3);
      String event = ofKey ? message.get(3) : channel[1];
      if (MARKS.contains(key)) {
        marks += event.equals("set") ? 1 : 0;
      } else if (!event.endsWith("consumer")) { // Redis 7.2 creates consumers at different times
        events.computeIfAbsent(channel[0] + ":" + key, _ -> new ArrayList<>()).add(event);
      }
    }
    return events;
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void shardedSubscribersHearTheSame(int protocol) throws IOException {
    SplittableRandom random = new SplittableRandom(SEED * 10 + protocol);
    List<String> changes = List.of("SSUBSCRIBE", "SUNSUBSCRIBE", "SUBSCRIBE", "UNSUBSCRIBE");
    try (ServerPair publishers = connect(protocol);
        ServerPair subscribers = connect(protocol)) {
      for (int i = 0; i < 100 * ROUNDS; i++) {
        String channel = "c" + protocol + random.nextInt(3);
        subscribers.run(changes.get(random.nextInt(4)), channel);
        List<String> publish = List.of("SPUBLISH", channel, "message " + i);
        Frame receivers = publishers.redis.call(publish);
        assertThat(publishers.ours.call(publish)).isEqualTo(receivers);
        if (receivers.text().equals("1")) {
          assertThat(subscribers.ours.read()).isEqualTo(subscribers.redis.read());
        }
        publishers.run("PUBSUB", "SHARDNUMSUB", channel);
        publishers.run("PUBSUB", "SHARDCHANNELS", channel);
      }
      subscribers.assertAgreed(SEED);
      publishers.assertAgreed(SEED);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void trackingTakesTheOptionsThatRedisTakes(int protocol) throws IOException {
    SplittableRandom random = new SplittableRandom(SEED * 10 + protocol);
    List<String> options =
        List.of(
            "BCAST",
            "BCAST",
            "OPTIN",
            "OPTOUT",
            "NOLOOP",
            "PREFIX t:a",
            "PREFIX t:ab",
            "PREFIX t:b",
            "OTHER");
    try (ServerPair servers = connect(protocol)) {
      servers.run("CLIENT", "TRACKING", "ON", "REDIRECT", "9999999999");
      for (int i = 0; i < 300 * ROUNDS; i++) {
        StringBuilder line =
            new StringBuilder("CLIENT TRACKING " + (random.nextInt(4) == 0 ? "OFF" : "ON"));
        random
            .ints(random.nextInt(4), 0, options.size())
            .forEach(n -> line.append(' ').append(options.get(n)));
        servers.run(line.toString().split(" ", -1));
        servers.run("CLIENT", "CACHING", random.nextBoolean() ? "YES" : "NO");
        servers.run("CLIENT", "TRACKINGINFO");
        servers.run("CLIENT", "GETREDIR");
        servers.run("PING");
      }
      servers.assertAgreed(SEED);
    }
  }

  @Test
  void aRedirectedClientHearsTheSame() throws IOException {
    List<List<Frame>> heard = new ArrayList<>();
    for (int server : List.of(redis.port(), port)) {
      try (FrameSocket reader = new FrameSocket(server);
          FrameSocket listener = new FrameSocket(server);
          FrameSocket writer = new FrameSocket(server)) {
        String id = listener.call("CLIENT", "ID").text();
        listener.call("SUBSCRIBE", "__redis__:invalidate");
        reader.call("HELLO", "3");
        reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", id);
        assertThat(reader.call("CLIENT", "GETREDIR").text()).isEqualTo(id);
        reader.call("MGET", "redirected", "later");
        writer.call("SET", "redirected", "1");
        Frame message = listener.read();
        writer.call("CLIENT", "KILL", "ID", id);
        writer.call("SET", "later", "1");
        assertThat(reader.read().texts()).containsExactly("tracking-redir-broken", id);
        heard.add(List.of(message, reader.call("CLIENT", "TRACKINGINFO").items().get(1)));
      }
    }
    assertThat(heard.getLast()).isEqualTo(heard.getFirst());
  }
}
