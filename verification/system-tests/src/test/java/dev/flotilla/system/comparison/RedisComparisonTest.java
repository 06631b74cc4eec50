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
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends the same random commands to a two-group cluster and to Redis 7.4, and compares the replies.
 * For a longer run, set {@code -Dflotilla.comparison.rounds=20}.
 *
 * <p>{@code -Dflotilla.comparison.seed=N} chooses other commands.
 */
@Tag("slow")
class RedisComparisonTest {
  private static final long SEED = Long.getLong("flotilla.comparison.seed", 1);
  private static final int ROUNDS = Integer.getInteger("flotilla.comparison.rounds", 1);

  /** The commands that are not drawn at random, each with the reason. */
  private static final Map<String, String> NOT_DRAWN =
      Map.of(
          "auth|hello|quit|reset|client\\|reply|monitor|readonly|readwrite",
          "They change the connection, and passwords are tokens here.",
          "info|config(\\|(get|resetstat))?|client\\|(list|info|kill|unblock)",
          "They describe or change this server and its clients.",
          "config\\|set",
          "It changes other settings here.",
          "(memory|latency|slowlog)(\\|(usage|latest|histogram|get|len|reset))?",
          "They give this server's own sizes and times.",
          "(script|function)\\|kill",
          "Only a script that runs long can be killed, and here a limit ends it.",
          "client\\|(setinfo|no-touch)|waitaof",
          "Redis 7.0 lacks them, so theAdditionsAnswerAsValkeyDoes compares them.",
          "command(\\|(count|list|docs))?|.*\\|help",
          "They list the commands that exist.",
          "command\\|info",
          "theTableSaysOfEachCommandWhatRedisSays compares it.",
          "function\\|restore|object\\|(idletime|freq)|role",
          "librariesGoBothWays and theAdditionsAnswerAsValkeyDoes compare them.",
          "[ps]?(un)?subscribe|spublish|pubsub\\|shard.*|client\\|(tracking.*|caching|getredir)",
          "subscribersHearTheSame and SignalsComparisonTest compare them.");

  @TempDir private static Path temp;

  /** The commands that Redis has gained or changed since 7.0. */
  private static final List<String> NEWER =
      List.of(
          "client|setinfo",
          "client|no-touch",
          "command|getkeys",
          "command|getkeysandflags",
          "zrank",
          "zrevrank",
          "blpop",
          "brpop",
          "blmove",
          "brpoplpush",
          "bzpopmin",
          "bzpopmax");

  /**
   * Commands that have also changed since 7.0, but that Valkey flags as blocking and Flotilla does
   * not.
   */
  private static final List<String> WAITS = List.of("wait", "waitaof");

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
    ServerPair servers = new ServerPair(redis.port(), port, protocol);
    servers.flushAll();
    return servers;
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void everyCommandAnswersAsRedisDoes(int protocol) throws IOException {
    SplittableRandom random = new SplittableRandom(SEED * 10 + protocol);
    RandomOperands operands = new RandomOperands(random, false);
    List<String> sections = RandomCommands.sections();
    try (ServerPair servers = connect(protocol)) {
      for (int round = 0;
          round < ROUNDS * 2 * sections.size() && !servers.hasSeenEnough();
          round++) {
        // A round for one type lets its keys grow, and one for all types mixes them up.
        List<String> drawn =
            round % 2 == 0 ? List.of(sections.get(round / 2 % sections.size())) : sections;
        RandomCommands commands = new RandomCommands(random.nextLong(), false, drawn);
        for (int i = 0; i < 70; i++) {
          servers.run(commands.pipeline());
        }
        servers.compareKeys(operands.draw("pattern").getFirst());
        if (round % 2 == 1) {
          servers.flushAll();
        }
      }
      servers.assertAgreed(SEED);
      List<String> all = servers.ours.call("COMMAND", "LIST").texts();
      assertThat(all).hasSizeGreaterThan(150);
      assertThat(
              all.stream()
                  .filter(name -> !servers.succeeded.contains(name))
                  .filter(name -> !RandomCommands.laterCommands().contains(name))
                  .filter(name -> NOT_DRAWN.keySet().stream().noneMatch(name::matches)))
          .as("commands that have neither succeeded, nor a reason in NOT_DRAWN")
          .isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"hash", "list", "set", "zset", "lex", "stream", "group"})
  void largeCollectionsAnswerAsRedisDoes(String section) throws IOException {
    String type = section.equals("group") ? "stream" : section;
    SplittableRandom random = new SplittableRandom(SEED * 10 + section.hashCode());
    for (int round = 0; round < ROUNDS; round++) {
      try (ServerPair servers = connect(random.nextInt(2, 4))) {
        List<String> sections = type.equals("lex") ? List.of(type) : List.of(section, "any");
        RandomCommands commands = new RandomCommands(random.nextLong(), true, sections);
        for (int i = 0; i < 100 && !servers.hasSeenEnough(); i++) {
          fill(servers, type);
          servers.run(commands.pipeline());
        }
        fill(servers, type);
        if (section.equals("group")) {
          servers.run("XINFO", "STREAM", "stream0", "FULL", "COUNT", "0");
        }
        servers.run("RENAME", type + 0, "renamed");
        servers.compareKeys("*1*");
        servers.assertAgreed(SEED);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void theAdditionsAnswerAsValkeyDoes(int protocol, @TempDir Path directory) throws IOException {
    try (ReferenceRedis valkey = ReferenceRedis.valkey(directory);
        ServerPair servers = new ServerPair(valkey.port(), port, protocol)) {
      servers.flushAll();
      RandomCommands commands =
          new RandomCommands(SEED * 10 + protocol, false, List.of(RandomCommands.VALKEY));
      for (int i = 0; i < 50 * ROUNDS; i++) {
        servers.run(commands.pipeline());
      }
      for (String name : NEWER) {
        compareRows(servers, name);
      }
      servers.assertAgreed(SEED);
      assertThat(servers.succeeded)
          .contains(
              "waitaof",
              "zrank",
              "zrevrank",
              "role",
              "object|encoding",
              "object|idletime",
              "object|freq",
              "client|setinfo",
              "client|no-touch",
              "zscore",
              "eval");
    }
  }

  @Test
  void librariesGoBothWays() throws IOException {
    try (ServerPair servers = connect(3)) {
      servers.run("FUNCTION", "FLUSH");
      for (String name : List.of("a", "b")) {
        String code = "#!lua name=%s\nredis.register_function('%s', function() return '%s' end)";
        servers.run("FUNCTION", "LOAD", code.formatted(name, name, name.repeat(5000)));
      }
      for (FrameSocket source : List.of(servers.redis, servers.ours)) {
        String payload = source.call("FUNCTION", "DUMP").text();
        servers.run("FUNCTION", "DELETE", "a");
        for (String policy : List.of("APPEND", "REPLACE", "FLUSH", "OTHER")) {
          servers.run("FUNCTION", "RESTORE", payload, policy);
          servers.run("FUNCTION", "LIST", "WITHCODE");
          servers.run("FCALL", "a", "0");
        }
        servers.run("FUNCTION", "RESTORE", payload.substring(1));
      }
      servers.run("FUNCTION", "FLUSH");
      servers.assertAgreed(SEED);
      assertThat(servers.succeeded).contains("function|restore", "fcall");
    }
  }

  /** Grows the counters from the sparse encoding to the dense one. */
  @Test
  void hyperLogLogsHaveTheSameBytes() throws IOException {
    SplittableRandom random = new SplittableRandom(SEED);
    try (ServerPair servers = connect(2)) {
      for (int i = 0; i < 120 * ROUNDS; i++) {
        String key = "h" + i % 2;
        List<String> add = new ArrayList<>(List.of("PFADD", key));
        random.longs(i < 100 ? i : 3000).forEach(n -> add.add(Long.toString(n >> (n & 63))));
        servers.run(
            List.of(
                add,
                List.of("GET", key),
                List.of("PFCOUNT", key),
                List.of("PFCOUNT", "h0", "h1"),
                List.of("DEL", "union"),
                List.of("PFMERGE", "union", "h0", "h1"),
                List.of("GET", "union")));
      }
      servers.assertAgreed(SEED);
    }
  }

  /** The nearest-neighbour search uses a separate code path when there are many places. */
  @Test
  void searchesAmongManyPlacesFindTheSame() throws IOException {
    SplittableRandom random = new SplittableRandom(SEED);
    double[][] towns = {{13, 38}, {179.9, -17}, {-70, 83}, {0, 0}};
    Supplier<List<String>> place =
        () -> {
          double[] town = towns[random.nextInt(towns.length)];
          double spread = Math.scalb(2.0, -random.nextInt(10));
          double longitude = Math.IEEEremainder(town[0] + random.nextDouble(-spread, spread), 360);
          return List.of("" + longitude, "" + (town[1] + random.nextDouble(-spread, spread)));
        };
    try (ServerPair servers = connect(2)) {
      for (int first = 0; first < RandomOperands.LARGE; first += 2000) {
        List<String> add = new ArrayList<>(List.of("GEOADD", "places"));
        for (int i = first; i < first + 2000; i++) {
          add.addAll(place.get());
          add.add("p" + i);
        }
        servers.run(List.of(add));
      }
      for (int i = 0; i < 150 * ROUNDS; i++) {
        double meters = Math.scalb(1 + random.nextDouble(), random.nextInt(6, 22));
        String search =
            "GEOSEARCH places FROMLONLAT %s %s m COUNT %d %s WITHDIST"
                .formatted(
                    String.join(" ", place.get()),
                    i % 2 == 0 ? "BYRADIUS " + meters : "BYBOX " + meters + " " + meters / 3,
                    1 << random.nextInt(9),
                    List.of("ASC", "ASC", "ASC", "ANY", "DESC").get(i % 5));
        servers.run(search.split(" ", -1));
      }
      servers.assertAgreed(SEED);
    }
  }

  /**
   * The entries vary in size, field names and value types. All are so large that 100 never fit into
   * one of Redis's stream nodes.
   */
  @ParameterizedTest
  @ValueSource(ints = {20, 200, 1500, 6000, 40_000})
  void approximateTrimmingKeepsWhatRedisKeeps(int mostBytes) throws IOException {
    SplittableRandom random = new SplittableRandom(SEED * 10 + mostBytes);
    try (ServerPair servers = connect(2)) {
      long millis = 0;
      for (int i = 0; i < 40 * ROUNDS; i++) {
        List<List<String>> pipeline = new ArrayList<>();
        for (int entry = 0; entry < 20; entry++) {
          millis += 1 + random.nextLong(1L << random.nextInt(34));
          String id = millis + "-" + random.nextInt(200);
          String name = random.nextInt(5) == 0 ? "other" : "number";
          String number = Long.toString(random.nextLong() >> random.nextInt(64));
          String text = "x".repeat(30 + random.nextInt(mostBytes));
          pipeline.add(List.of("XADD", "s", "MAXLEN", "~", "30", id, name, number, "text", text));
          pipeline.add(List.of("XLEN", "s"));
        }
        if (i % 8 == 7) {
          pipeline.add(List.of("XTRIM", "s", "MINID", "~", "" + millis, "LIMIT", "" + i % 50));
        }
        servers.run(pipeline);
      }
      servers.assertAgreed(SEED);
    }
  }

  /** There are so many keys that the commands after the flush meet records that are not swept. */
  @Test
  void commandsAfterAFlushAnswerAsRedisDoes() throws IOException {
    String fill =
        "for i = 1, 3000 do redis.call('setex', 's' .. i, 900, i) redis.call('rpush', 'l' .. i, i) end";
    String commands =
        "SETBIT large 50000000 1|COPY s1 kept DB 1|GET s1|WATCH s2|FLUSHDB|MULTI|SET s2 1|EXEC"
            + "|GET s1|DBSIZE|RANDOMKEY|KEYS *|INCR s3|TTL s3|RANDOMKEY|SETNX l1 a|SADD l2 a"
            + "|RPUSH l3 a|LPOP l4|RENAME s4 b|RENAMENX s3 s5|DEL s6 l6|PERSIST s7|TYPE l7"
            + "|APPEND large a|DBSIZE|SELECT 1|GET kept|SELECT 0";
    try (ServerPair servers = connect(2)) {
      servers.run("EVAL", fill, "0");
      servers.run(Stream.of(commands.split("\\|")).map(line -> List.of(line.split(" "))).toList());
      servers.compareKeys("*");
      servers.assertAgreed(SEED);
    }
  }

  @Test
  void valuesInOverflowPagesAnswerAsRedisDoes() throws IOException {
    SplittableRandom random = new SplittableRandom(SEED);
    // V is a large value, O an offset near the end of a chunk, and B the offset of a bit there.
    List<String> often =
        List.of(
            "SETBIT a B 1",
            "SETBIT b B 1",
            "SETBIT a B 0",
            "GETBIT b B",
            "SETRANGE a O 0123456789",
            "APPEND b tail",
            "GETRANGE a O O",
            "STRLEN b",
            "BITFIELD b INCRBY u61 B 99 SET i9 B -3",
            "BITCOUNT b B B BIT",
            "BITPOS b 1 O",
            "BITPOS a 0 B B BIT");
    List<String> once =
        List.of(
            "SET a V EX 1000",
            "BITOP XOR c a b",
            "BITOP AND d a b",
            "BITOP NOT e b",
            "MGET c d e",
            "INCR a",
            "PFADD a x",
            "RENAME c f",
            "GETDEL f",
            "HSET h one V two 2",
            "HSTRLEN h one",
            "HGETALL h",
            "RPUSH l 1 V 2",
            "LPOS l V",
            "LPOP l 2",
            "XADD s 1 f V",
            "XRANGE s - +",
            "SETRANGE a 536870912 x",
            "TYPE a");
    String large = "0123456789abcdefg".repeat(260_000);
    try (ServerPair servers = connect(2)) {
      for (String line : once) {
        List<List<String>> pipeline = new ArrayList<>();
        for (int i = 0; i <= 8 * ROUNDS; i++) {
          List<String> words = new ArrayList<>();
          for (String word :
              (i == 0 ? line : often.get(random.nextInt(often.size()))).split(" ", -1)) {
            int offset = (random.nextInt(254, 274) << 14) + random.nextInt(-9, 9);
            words.add(
                switch (word) {
                  case "V" -> large;
                  case "O" -> "" + offset;
                  case "B" -> "" + (8 * offset + random.nextInt(8));
                  default -> word;
                });
          }
          pipeline.add(words);
        }
        servers.run(pipeline);
      }
      servers.compareKeys("*");
      servers.assertAgreed(SEED);
    }
  }

  /** Within a pipeline, Flotilla holds a large string as the fragments that its edits produce. */
  @Test
  void aLargeStringIsChangedAsInRedis() throws IOException {
    SplittableRandom random = new SplittableRandom(SEED);
    try (ServerPair servers = connect(2)) {
      for (int round = 0; round < 5 * ROUNDS; round++) {
        List<List<String>> pipeline = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
          int bit = 8 * 4000 + random.nextInt(3000 + 100 * round);
          int end = bit + random.nextInt(-8, 300);
          int width = random.nextInt(1, 64);
          String line =
              switch (random.nextInt(6)) {
                case 0 -> "SETBIT k %d %d".formatted(bit, i % 2);
                case 1 -> "SETRANGE k %d %d".formatted(bit / 8, end);
                case 2 -> "BITFIELD k INCRBY u%d %d 99 SET i9 %d -3".formatted(width, bit, end);
                case 3 -> "BITCOUNT k %d %d BIT".formatted(bit, end);
                case 4 -> "BITPOS k %d %d %d BIT".formatted(i % 2, bit, end);
                default -> "GETRANGE k %d %d".formatted(bit / 8, end / 8);
              };
          pipeline.add(List.of(line.split(" ", -1)));
        }
        pipeline.add(List.of("GET", "k"));
        servers.run(pipeline);
      }
      servers.assertAgreed(SEED);
    }
  }

  /** Rebuilds the type's first key if it has lost a third of its elements. */
  private static void fill(ServerPair servers, String type) throws IOException {
    String key = type + 0;
    List<String> sizeAndAdd =
        switch (type) {
          case "hash" -> List.of("HLEN", "HSET");
          case "list" -> List.of("LLEN", "RPUSH");
          case "set" -> List.of("SCARD", "SADD");
          case "stream" -> List.of("XLEN", "XADD");
          default -> List.of("ZCARD", "ZADD");
        };
    Frame size = servers.redis.call(sizeAndAdd.getFirst(), key);
    if (!size.isError() && Long.parseLong(size.text()) > RandomOperands.LARGE * 2 / 3) {
      return;
    }
    servers.run("DEL", key);
    for (int first = 0; first < RandomOperands.LARGE; first += 2000) {
      List<List<String>> pipeline = new ArrayList<>();
      for (int i = first; i < first + 2000; i++) {
        if (pipeline.isEmpty() || type.equals("stream")) {
          pipeline.add(new ArrayList<>(List.of(sizeAndAdd.getLast(), key)));
        }
        String element = RandomOperands.element(i);
        pipeline
            .getLast()
            .addAll(
                switch (type) {
                  case "hash" -> List.of(element, "" + i);
                  case "zset" -> List.of("" + (i * 7919 % 9001 - 4500), element);
                  case "lex" -> List.of("0", element);
                  case "stream" -> List.of((i + 1) + "-0", "field", element);
                  default -> List.of(element);
                });
      }
      if (!servers.run(pipeline)) {
        servers.assertAgreed(SEED);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void subscribersHearTheSame(int protocol) throws IOException {
    SplittableRandom random = new SplittableRandom(SEED * 10 + protocol);
    List<String> names = List.of("SUBSCRIBE", "PSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE");
    List<String> channels = List.of("a", "b", "ab", "a*", "?", "[ab]*");
    try (ServerPair publishers = connect(protocol);
        ServerPair subscribers = connect(protocol)) {
      for (int i = 0; i < 200 * ROUNDS; i++) {
        String channel = channels.get(random.nextInt(channels.size()));
        List<String> command =
            List.of(
                names.get(random.nextInt(4)),
                channel,
                channels.get(random.nextInt(channels.size())));
        switch (random.nextInt(8)) {
          case 0 -> hear(subscribers, List.of("GET", channel), 1);
          case 1 -> hear(subscribers, List.of("PING", channel).subList(0, random.nextInt(1, 3)), 1);
          case 2, 3 -> {
            List<String> publish = List.of("PUBLISH", channel, "message " + i);
            Frame receivers = publishers.redis.call(publish);
            assertThat(publishers.ours.call(publish)).as("%s", publish).isEqualTo(receivers);
            hear(subscribers, List.of(), Integer.parseInt(receivers.text()));
          }
          default -> hear(subscribers, command, 2);
        }
        publishers.run(List.of(List.of("PUBSUB", "NUMSUB", channel), List.of("PUBSUB", "NUMPAT")));
      }
      publishers.assertAgreed(SEED);
    }
  }

  /**
   * Sends the command unless it is empty, and compares the next {@code count} frames, ignoring
   * their order.
   */
  private static void hear(ServerPair subscribers, List<String> command, int count)
      throws IOException {
    List<List<Frame>> heard = new ArrayList<>();
    for (FrameSocket server : List.of(subscribers.redis, subscribers.ours)) {
      server.send(command.isEmpty() ? List.of() : List.of(command));
      heard.add(new ArrayList<>());
      for (int i = 0; i < count; i++) {
        heard.getLast().add(server.read());
      }
    }
    assertThat(heard.getLast())
        .as("%s", command)
        .containsExactlyInAnyOrderElementsOf(heard.getFirst());
  }

  @Test
  void theTableSaysOfEachCommandWhatRedisSays() throws IOException {
    try (ServerPair servers = connect(3)) {
      for (String name : servers.ours.call("COMMAND", "LIST").texts()) {
        if (!NEWER.contains(name)
            && !WAITS.contains(name)
            && !name.equals("monitor") // its option LOCAL changes the arity
            && !RandomCommands.laterCommands().contains(name)) {
          compareRows(servers, name);
        }
      }
      servers.assertAgreed(SEED);
    }
  }

  static void compareRows(ServerPair servers, String name) throws IOException {
    List<String> command = List.of("COMMAND", "INFO", name);
    servers.note(
        command,
        ReplyRules.difference(
            facts(servers.redis.call(command)), facts(servers.ours.call(command))));
  }

  /**
   * Reduces a COMMAND INFO reply to the name, the arity, the flags relevant to Flotilla, and the
   * key positions.
   */
  private static Frame facts(Frame reply) {
    Frame info = reply.items().getFirst();
    if (info.items().isEmpty()) {
      return info;
    }
    List<Frame> facts = new ArrayList<>(info.items().subList(0, 6));
    Frame flags = facts.get(2);
    facts.set(
        2,
        flags.with(
            flags.items().stream()
                .filter(flag -> !flag.text().matches("skip_.*|allow_busy|no_mandatory_keys"))
                .toList()));
    return info.with(facts);
  }
}
