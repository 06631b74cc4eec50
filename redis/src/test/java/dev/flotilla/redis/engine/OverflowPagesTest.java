package dev.flotilla.redis.engine;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.memory.Account;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.ValueSizes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Large values, with sizes so small that they are cheap. */
final class OverflowPagesTest {
  private static final int MAX_BYTES = 600_000;
  private static final ValueSizes SIZES = new ValueSizes(4096, 256, MAX_BYTES);

  /**
   * Commands in which {@code V} is a value, {@code O} an offset, {@code B} a bit's offset, {@code
   * K} a key and {@code N} a small number.
   */
  private static final String STRINGS =
      "SET K V|SET K V EX 900|SET K V GET KEEPTTL|MSET K V K V|GETSET K V|GET K|MGET K K|GETDEL K"
          + "|GETEX K EX 70|TTL K|APPEND K V|SETRANGE K O V|GETRANGE K O O|GETRANGE K -300 -2"
          + "|STRLEN K|SETBIT K B 1|SETBIT K B 0|GETBIT K B|BITCOUNT K|BITCOUNT K B B BIT"
          + "|BITPOS K 1|BITPOS K 0 O|BITPOS K 1 B B BIT|BITFIELD K SET i61 B -77 GET u9 B"
          + "|BITOP AND K K K|BITOP OR K K K|BITOP XOR K K K|BITOP NOT K K|INCR K|INCRBYFLOAT K 1"
          + "|RENAME K K|COPY K K REPLACE|TYPE K|DIGEST K|DELEX K IFEQ V|OBJECT ENCODING K|DUMP K"
          + "|PFADD K a|LPUSH K|HGET K f|MSETEX 1 K V EX 50|SETNX K V"
          + "|EVAL return(redis.call('append',KEYS[1],ARGV[1])) 1 K V";

  private static final String LISTS =
      "RPUSH K V V|LPUSH K V|RPUSH K V N V|LPOP K|RPOP K 2|LRANGE K 0 -1|LINDEX K N|LSET K N V"
          + "|LINSERT K BEFORE V V|LREM K 0 V|LPOS K V|LTRIM K N -2|LMOVE K K LEFT RIGHT"
          + "|RENAME K K|COPY K K REPLACE|DUMP K|SORT K ALPHA";

  private static final String HASHES =
      "HSET K N V|HSET K N V N V|HGET K N|HMGET K N N|HDEL K N|HSTRLEN K N|HEXISTS K N|HLEN K"
          + "|HEXPIRE K 900 FIELDS 1 N|HPERSIST K FIELDS 1 N|HTTL K FIELDS 1 N|HSETNX K N V"
          + "|HGETDEL K FIELDS 1 N|HINCRBY K N 1|RENAME K K|COPY K K REPLACE";

  private static final String STREAMS =
      "XADD K 1-* f V|XADD K 1-* f V g V|XADD K MAXLEN 3 1-* f V|XRANGE K - +|XDEL K 1-N"
          + "|XREVRANGE K + - COUNT 1|XTRIM K MAXLEN N|XLEN K|RENAME K K|COPY K K REPLACE"
          + "|XGROUP CREATE K g 0|XREADGROUP GROUP g c COUNT 2 STREAMS K >";

  private static final String SET_BITS =
      "local n = 0 for i = 1, #ARGV do n = n + 1 - redis.call('setbit', KEYS[1], ARGV[i], 1) end return n";

  private final RedisFixture redis = new RedisFixture();
  private final Client client;

  OverflowPagesTest() {
    redis.largeJobs = redis.largeJobs.withValueSizes(SIZES);
    client = redis.addBalancer().connect();
  }

  private static ByteString value(int seed, int size) {
    byte[] bytes = new byte[size];
    new Random(seed).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private static List<ByteString> command(String line, ByteString value) {
    return Stream.of(line.split(" "))
        .map(word -> word.equals("V") ? value : ByteString.copyFromUtf8(word))
        .toList();
  }

  private static ByteString draw(String word, Random random) {
    int kind = random.nextInt(8);
    if (word.equals("V")) {
      return kind == 0
          ? ByteString.copyFrom(new byte[6000]).concat(value(0, 3))
          : value(kind, List.of(1, 300, 4096, 4097, 4200, 5000, 9000).get(kind - 1));
    }
    return ByteString.copyFromUtf8(
        switch (word) {
          case "K" -> "k" + kind % 3;
          case "N", "1-N" -> word.replace("N", "" + kind);
          case "O" -> "" + random.nextInt(1 << (8 + kind));
          case "B" -> "" + random.nextInt(1 << (12 + kind));
          default -> word;
        });
  }

  @ParameterizedTest
  @Tag("slow")
  @ValueSource(strings = {STRINGS, LISTS, HASHES, STREAMS})
  void commandsAnswerAsWithoutOverflowPagesAndLeaveNoneBehind(String commands) {
    RedisFixture inline = new RedisFixture();
    List<Client> clients = List.of(client, redis.addBalancer().connect());
    String[] lines = commands.split("\\|", -1);
    Random random = new Random(Long.getLong("flotilla.seed", 1));
    long mostParts = 0;
    for (int i = 0; i < Integer.getInteger("flotilla.steps", 1_000); i++) {
      String line = lines[random.nextInt(lines.length)];
      List<ByteString> command = Stream.of(line.split(" ")).map(it -> draw(it, random)).toList();
      Reply reply = clients.get(random.nextInt(2)).run(command);
      assertThat(reply.equals(inline.run(command))).as("step %d, %s", i, line).isTrue();
      mostParts = i % 50 == 0 ? Math.max(mostParts, redis.storedParts()) : mostParts;
    }
    assertThat(mostParts).isGreaterThan(16);

    // A copy has exactly the pages that are in use.
    long parts = redis.storedParts();
    client.pipeline("COPY k0 c0", "COPY k1 c1", "COPY k2 c2");
    assertThat(redis.storedParts()).isEqualTo(2 * parts);
    client.run("DEL k0 k1 k2 c0 c1 c2");
    assertThat(redis.storedParts()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SETBIT k 2000000 1",
        "GETRANGE k 300000 300009",
        "APPEND k x",
        "STRLEN k",
        "BITPOS k 1",
        "INCR k",
        "HSTRLEN h f",
        "HKEYS h",
        "HRANDFIELD h",
        "HRANDFIELD h -3",
        "HTTL h FIELDS 1 f",
        "HSETNX h f 1",
        "HSETEX h FNX FIELDS 1 f 1",
        "HSET h g 1",
        "RPUSH l x",
        "LPOS l x"
      })
  void aCommandOnAPartReadsAndWritesOnlyThatPart(String line) {
    String write =
        switch (line.split(" ", -1)[1]) {
          case "h" -> "HSET h f V";
          case "l" -> "RPUSH l V";
          default -> "SET k V";
        };
    client.run(command(write, value(1, 400_000)));
    redis.groups.answeredBytes = 0;
    redis.groups.recording = true;

    redis.addBalancer().connect().run(line);

    assertThat(redis.groups.answeredBytes).isLessThan(40_000);
    assertThat(redis.groups.commands.stream().mapToInt(it -> it.getSerializedSize()).sum())
        .isLessThan(3_000);
  }

  @Test
  void hkeysNamesLargeAndSmallFieldsInTheOrderOfHvals() {
    for (String name : List.of("a", "b", "c", "d")) {
      client.run("HSET h " + name + " " + name.repeat(name.matches("[ac]") ? 9_000 : 1));
    }
    client.run("HEXPIRE h 900 FIELDS 2 a b");

    assertThat(ReplyText.of(client.run("HKEYS h")))
        .isEqualTo(ReplyText.of(client.run("HVALS h")).replaceAll("([ac])[ac]+", "$1"))
        .contains("a", "b", "c", "d");
  }

  private Client clientWithFullSizePages() {
    redis.largeJobs = redis.largeJobs.withValueSizes(new ValueSizes(4096, 16 << 10, 512 << 20));
    return redis.addBalancer().connect();
  }

  @Test
  void aChunkThatBitfieldChangesOftenCountsOnceAgainstTheMemory() {
    Client full = clientWithFullSizePages();

    // Five fields are more than a leaf buffers, so each round rewrites the page.
    String round =
        IntStream.range(2043, 2048).mapToObj(i -> " INCRBY i64 #" + i + " 1").collect(joining());

    Reply reply = full.run("BITFIELD k" + round.repeat(14_000));

    assertThat(reply).isInstanceOf(Reply.Array.class);
    assertThat(ReplyText.of(full.run("BITFIELD k GET i64 #2047"))).isEqualTo("[:14000]");

    assertThat(full.run("BITFIELD j" + " INCRBY u32 #4095 1".repeat(40_000)))
        .isInstanceOf(Reply.Array.class);
    assertThat(ReplyText.of(full.run("BITFIELD j GET u32 #4095"))).isEqualTo("[:40000]");
  }

  @ParameterizedTest
  @CsvSource({"729844083, false", "64000000, true"})
  void scatteredBitsWriteNoPageEach(int bits, boolean isDense) {
    ByteString before = value(1, isDense ? bits / 8 : 0);
    clientWithFullSizePages().run(command("SET k V", before));
    RedisFixture.Balancer cold = redis.addBalancer();
    BitSet expected = BitSet.valueOf(before.toByteArray());
    List<String> add = new ArrayList<>(List.of("EVAL", SET_BITS, "1", "k"));
    int known = expected.cardinality();
    for (int bit : new Random(1).ints(5_000, 0, bits).toArray()) {
      add.add("" + bit);
      expected.set(bit ^ 7);
    }
    redis.groups.recording = true;

    Reply added = cold.connect().call(add.toArray(String[]::new));

    assertThat(added).isEqualTo(Reply.integer(expected.cardinality() - known));
    assertThat(redis.groups.commands.stream().mapToInt(it -> it.getSerializedSize()).sum())
        .isLessThan(60_000);
    assertThat(
            redis.groups.commands.stream()
                .flatMap(it -> it.getCommit().getPart().getOpsList().stream())
                .mapToInt(op -> op.getPut().getEditsCount())
                .sum())
        .isBetween(1, 60);
    assertThat(cold.runs).isLessThanOrEqualTo(6);
    assertThat(client.run("BITCOUNT k")).isEqualTo(Reply.integer(expected.cardinality()));
  }

  @Test
  void smallWritesAndLargerOnesOverwriteEachOther() {
    byte[] expected = new byte[5_000];
    Random random = new Random(1);
    for (int i = 0; i < 600; i++) {
      if (i % 100 == 0) {
        expected = new byte[expected.length];
        client.pipeline("DEL k", "SETBIT k 39999 0");
      }
      ByteString bytes = value(i, 1 + random.nextInt(i % 20 == 19 ? 400 : 9));
      int offset = random.nextInt(1_000);
      client.run(command("SETRANGE k " + offset + " V", bytes));
      bytes.copyTo(expected, offset);

      int from = random.nextInt(500);
      assertThat(client.run("GETRANGE k " + from + " " + (from + 799)))
          .isEqualTo(Reply.bulk(ByteString.copyFrom(expected, from, 800)));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"APPEND k x", "SETRANGE k 536870912 x"})
  void theErrorBeyondTheLargestStringSaysThatItsLimitIsFixed(String line) {
    Client full = clientWithFullSizePages();
    full.run("SETBIT k 4294967295 1");

    assertThat(ReplyText.of(full.run(line)))
        .contains(
            "ERR string exceeds maximum allowed size (proto-max-bulk-len)",
            "fixed limit of 536870912 bytes");
  }

  @Test
  void aReadReturnsOneVersionAlthoughTheKeyKeepsChanging() {
    Client writer = clientWithFullSizePages();
    Client reader = redis.addBalancer().connect();
    writer.run("SET k " + "v".repeat(6_000_000));
    redis.groups.roundTrip = Duration.ofMillis(1);

    reader.send("GET k");
    List<Reply> replies = List.of();
    for (int i = 100; i < 200 && replies.isEmpty(); i++) {
      String text = ("" + i).repeat(20);
      writer.pipeline("MULTI", "SETRANGE k 0 " + text, "SETRANGE k 5999940 " + text, "EXEC");
      replies = reader.take();
    }

    assertThat(replies.size()).isOne();
    ByteString read = ((Reply.Bulk) replies.getFirst()).value();
    assertThat(read.substring(5_999_940)).isEqualTo(read.substring(0, 60));
  }

  /** Returns a client whose GET has got only the first pages of this value. */
  private Client readerInTheMiddleOf(ByteString value) {
    clientWithFullSizePages().run(command("SET k V", value));
    Client reader = redis.addBalancer().connect();
    reader.send("GET k");
    redis.groups.roundTrip = Duration.ofMillis(1);
    redis.groups.answeredBytes = 0;
    redis.loop.runUntil(() -> redis.groups.answeredBytes > 1_000_000);
    return reader;
  }

  @Test
  void aReadWhoseGroupStaysDownFailsWithoutQueuingAsALargeJob() {
    Client reader = readerInTheMiddleOf(value(1, 10_000_000));

    IntStream.rangeClosed(1, MemoryGroups.COUNT).forEach(id -> redis.groups.set(id, Trouble.DOWN));
    redis.advance(Duration.ofSeconds(8));

    assertThat(reader.take())
        .singleElement()
        .isInstanceOfSatisfying(
            Reply.Failure.class,
            error -> assertThat(error.text().toStringUtf8()).endsWith("a group does not answer"));
  }

  @Test
  void aReadThatNeedsLongerThanACommandsTimeoutFinishes() {
    ByteString value = value(1, 10_000_000);
    Client reader = readerInTheMiddleOf(value);

    for (Trouble trouble : List.of(Trouble.DOWN, Trouble.NONE)) {
      IntStream.rangeClosed(1, MemoryGroups.COUNT).forEach(id -> redis.groups.set(id, trouble));
      redis.advance(Duration.ofSeconds(5));
    }

    Reply reply = reader.await().getFirst();
    assertThat(reply).isInstanceOf(Reply.Bulk.class);
    assertThat(reply.equals(Reply.bulk(value))).isTrue();
  }

  /** Clearing the whole result for each absent source would take minutes. */
  @Test
  void bitopAndOfASparseBitmapAndManyAbsentKeysEnds() {
    Client full = clientWithFullSizePages();
    full.run("SETBIT k " + ((1 << 30) - 1) + " 1");
    String absent = IntStream.range(0, 10_000).mapToObj(i -> " a" + i).collect(joining());

    assertThat(full.run("BITOP AND d k" + absent)).isEqualTo(Reply.integer(128 << 20));
    assertThat(full.run("BITCOUNT d")).isEqualTo(Reply.ZERO);
  }

  @Test
  void aSparseBitmapIsSmallAndIsAString() {
    client.pipeline("SETBIT k 4000000 1", "SETBIT k 7 1");

    assertThat(redis.storedParts()).isZero();
    assertThat(client.pipeline("STRLEN k", "BITCOUNT k", "TYPE k", "SCAN 0 TYPE string"))
        .map(ReplyText::of)
        .containsExactly(":500001", ":2", "+string", "[0, [k]]");
    assertThat(((Reply.Int) client.run("MEMORY USAGE k")).value()).isLessThan(1000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"SET k V", "HSET k f V", "RPUSH k V 1", "XADD k 1 f V"})
  void aDumpIsRestored(String write) {
    client.run(command(write, value(1, 20_000)));
    ByteString dump = ((Reply.Bulk) client.run("DUMP k")).value();
    long parts = redis.storedParts();

    assertThat(client.run(command("RESTORE l 0 V", dump))).isEqualTo(Reply.OK);

    assertThat(client.run("DUMP l").equals(Reply.bulk(dump))).isTrue();
    assertThat(redis.storedParts()).isEqualTo(2 * parts);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET k V",
        "APPEND k V",
        "SETRANGE k 0 V",
        "HSET k f V",
        "RPUSH k V",
        "PUBLISH c V"
      })
  void aValueAboveTheLimitIsRefusedWithTheRemedy(String line) {
    assertThat(ReplyText.of(client.run(command(line, value(1, MAX_BYTES + 1)))))
        .contains("limits.value-bytes", "" + MAX_BYTES, "cluster file");

    assertThat(client.run("EXISTS k")).isEqualTo(Reply.ZERO);
  }

  @ParameterizedTest
  @CsvSource({"SUBSCRIBE c, PUBLISH", "PSUBSCRIBE c*, PUBLISH", "SSUBSCRIBE c, SPUBLISH"})
  void aLargeMessageArrivesInOrderAndItsPagesExpire(String subscribe, String publish) {
    Client subscriber = redis.addBalancer().connect();
    subscriber.run(subscribe);
    redis.groups.holdEvents(true);
    ByteString large = value(1, 20_000);
    ByteString small = value(2, 1);
    client.run(command(publish + " c V", small));
    client.run("MULTI");
    client.run(command("SETEX result 10 V", large));
    client.run(command(publish + " c V", large));
    client.run(command(publish + " c V", small));
    client.run("EXEC");
    client.run(command(publish + " c V", small));

    redis.groups.holdEvents(false);
    redis.advance(Duration.ofMillis(100));

    assertThat(subscriber.take())
        .map(push -> ((Reply.Push) push).items().getLast())
        .isEqualTo(Stream.of(small, large, small, small).map(Reply::bulk).toList());
    redis.advance(Duration.ofMinutes(3));
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void messagesThatWaitBehindALargeOneAreCounted() {
    RedisFixture.Balancer other = redis.addBalancer();
    Client subscriber = other.connect();
    subscriber.run("SUBSCRIBE c");
    redis.groups.holdEvents(true);
    client.run(command("PUBLISH c V", value(1, 20_000)));
    client.run("PUBLISH c small");
    redis.groups.roundTrip = Duration.ofMillis(10);

    redis.groups.holdEvents(false);
    long peakBytes = 0;
    for (int millis = 0; millis < 1_000; millis++) {
      redis.advance(Duration.ofMillis(1));
      peakBytes = Math.max(peakBytes, other.memory.usedBytes(Account.EVENTS));
    }

    assertThat(subscriber.take()).hasSize(2);
    assertThat(peakBytes).isPositive();
    assertThat(other.memory.usedBytes(Account.EVENTS)).isZero();
  }

  @Test
  void aSubscriberWhoseLargeMessageIsGoneIsToldSo() {
    Client subscriber = redis.addBalancer().connect();
    subscriber.run("SUBSCRIBE c");
    redis.groups.holdEvents(true);
    redis.groups.recording = true;
    client.run(command("PUBLISH c V", value(1, 20_000)));
    redis.groups.commands.stream()
        .flatMap(it -> it.getLargeStep().getOpsList().stream())
        .filter(op -> op.hasPut())
        .map(op -> op.getPut().getKey().toStringUtf8())
        .distinct()
        .toList()
        .forEach(redis.groups::delete);

    redis.groups.holdEvents(false);
    redis.advance(Duration.ofMillis(100));

    assertThat(subscriber.take()).isEmpty();
    assertThat(subscriber.disconnected).isEqualTo(Subscriber.DisconnectReason.MISSED_MESSAGES);
  }
}
