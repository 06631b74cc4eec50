package dev.flotilla.redis.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.RedisFixture.Balancer;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the transcript of Redis's answers cannot show: times, waiting, costs and limits. */
class ConsumerGroupsTest {
  private static final Duration MOMENT = Duration.ofMillis(100);

  private final RedisFixture redis = new RedisFixture();
  private final Balancer workers = redis.addBalancer();

  ConsumerGroupsTest() {
    run("XGROUP CREATE s g 0 MKSTREAM");
  }

  private String run(String line) {
    return ReplyText.of(redis.run(line));
  }

  /** Runs the command on a new balancer, whose page cache is empty. */
  private String runCold(String line) {
    return ReplyText.of(redis.addBalancer().connect().run(line));
  }

  private void add(int count, String value) {
    redis.pipeline(
        IntStream.rangeClosed(1, count)
            .mapToObj(i -> "XADD s " + i + " f " + value)
            .toArray(String[]::new));
  }

  private Client blocked(String group, String consumer) {
    Client client = workers.connect();
    client.send("XREADGROUP GROUP %s %s COUNT 1 BLOCK 0 STREAMS s >".formatted(group, consumer));
    assertThat(replies(client)).isEmpty();
    assertThat(client.blocked).isTrue();
    return client;
  }

  private List<String> replies(Client client) {
    redis.advance(MOMENT);
    return ReplyText.of(client.take());
  }

  private static int entries(Reply ofOneStream) {
    Reply streams = Reply.forVersion(RespVersion.RESP2, ofOneStream);
    return items(items(items(streams).getFirst()).getLast()).size();
  }

  private static List<? extends Reply> items(Reply array) {
    return ((Reply.Array) array).items();
  }

  @Test
  void idleTimesFollowTheGroupsTime() {
    add(2, "v");
    long start = redis.now();
    run("XREADGROUP GROUP g ann STREAMS s >");
    redis.advance(Duration.ofSeconds(3));
    run("XREADGROUP GROUP g ann STREAMS s 1");
    run("XGROUP CREATECONSUMER s g bob");
    redis.advance(Duration.ofSeconds(2));

    assertThat(runCold("XPENDING s g - + 9"))
        .isEqualTo("[[1-0, ann, :5000, :1], [2-0, ann, :2000, :2]]");
    assertThat(runCold("XINFO CONSUMERS s g"))
        .isEqualTo(
            "[[name, ann, pending, :2, idle, :2000, inactive, :5000],"
                + " [name, bob, pending, :0, idle, :2000, inactive, :-1]]");
    assertThat(runCold("XINFO STREAM s FULL COUNT 1"))
        .contains(
            "pel-count, :2, pending, [[1-0, ann, :%d, :1]]".formatted(start),
            "seen-time, :%d, active-time, :%d".formatted(start + 3000, start));
    assertThat(runCold("XCLAIM s g bob 5001 1 JUSTID")).isEqualTo("[]");
    assertThat(runCold("XAUTOCLAIM s g bob 5000 0 JUSTID")).isEqualTo("[0-0, [1-0], []]");
  }

  @Test
  void resp3HasMapsAndOneNull() {
    add(1, "v");
    assertThat(resp3("XREADGROUP GROUP g c STREAMS s >"))
        .isEqualTo("%1 $1 s *1 *2 $3 1-0 *2 $1 f $1 v ");
    run("XDEL s 1");
    assertThat(resp3("XREADGROUP GROUP g c STREAMS s 0")).isEqualTo("%1 $1 s *1 *2 $3 1-0 _ ");
    assertThat(resp3("XREADGROUP GROUP g c STREAMS s >")).isEqualTo("_ ");
    assertThat(resp3("XINFO GROUPS s")).startsWith("*1 %6 $4 name ");
    assertThat(resp3("XINFO CONSUMERS s g")).startsWith("*1 %4 $4 name ");
  }

  private String resp3(String line) {
    return RespEncoder.encode(RespVersion.RESP3, redis.run(line))
        .toStringUtf8()
        .replace("\r\n", " ");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "XREADGROUP GROUP g c STREAMS s >",
        "XREADGROUP GROUP g c STREAMS s 0",
        "XAUTOCLAIM s g c 1000 0",
        "XCLAIM s g c 1000 1"
      })
  void pollsThatFindNothingWriteOnlyTenTimesASecond(String poll) {
    run(poll);
    redis.groups.recording = true;

    for (int i = 0; i < 25; i++) {
      redis.advance(Duration.ofMillis(10));
      run(poll);
    }

    assertThat(redis.groups.commands)
        .filteredOn(one -> one.toString().contains("put {"))
        .hasSize(2);
    assertThat(run("XINFO CONSUMERS s g")).contains("idle, :50, inactive, :-1");
  }

  @Test
  void waitingConsumersDoNotKeepWakingEachOther() {
    run("XGROUP CREATE s h 0");
    List<Client> clients = List.of(blocked("g", "c"), blocked("h", "c"));
    redis.advance(Duration.ofSeconds(1));
    redis.groups.recording = true;

    run("XGROUP CREATECONSUMER s g d");
    redis.advance(Duration.ofSeconds(5));

    assertThat(redis.groups.commands)
        .filteredOn(one -> one.toString().contains("put {"))
        .hasSize(1);
    assertThat(clients).allMatch(client -> client.blocked);
  }

  @Test
  void aReaderThatHasWaitedGetsAllNewEntries() {
    Client reader = workers.connect();
    reader.send("XREAD BLOCK 0 STREAMS s $");
    redis.advance(MOMENT);

    run("EVAL \"for i = 1, 1500 do redis.call('xadd', 's', i, 'f', i) end\" 0");

    assertThat(entries(reader.await().getFirst())).isEqualTo(1500);
  }

  @Test
  void eachGroupGetsAnEntryAndItsConsumersTakeTurns() {
    run("XGROUP CREATE s h 0");
    List<Client> ofG = IntStream.range(0, 30).mapToObj(i -> blocked("g", "c" + i)).toList();
    Client ofH = blocked("h", "c");
    Client reader = workers.connect();
    reader.send("XREAD BLOCK 0 STREAMS s 0");
    redis.advance(MOMENT);
    int lookups = workers.runs;

    run("XADD s 1 f v");

    for (Client client : List.of(ofG.getFirst(), ofH, reader)) {
      assertThat(replies(client)).containsExactly("[[s, [[1-0, [f, v]]]]]");
    }
    assertThat(workers.runs - lookups).isLessThan(15);
    redis.pipeline("XADD s 2 f v", "XADD s 3 f v", "XADD s 4 f v", "XADD s 5 f v");
    for (int i = 1; i <= 4; i++) {
      assertThat(replies(ofG.get(i))).containsExactly("[[s, [[%d-0, [f, v]]]]]".formatted(i + 1));
    }
    assertThat(ofG.subList(5, 30)).allMatch(client -> client.blocked);
  }

  @Test
  void aGroupThatIsSetBackWakesItsConsumers() {
    add(1, "v");
    run("XGROUP SETID s g $");
    Client client = blocked("g", "c");

    run("XGROUP SETID s g 0");

    assertThat(replies(client)).containsExactly("[[s, [[1-0, [f, v]]]]]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"XGROUP DESTROY s g", "DEL s", "PEXPIRE s 50", "RENAME s t", "FLUSHDB"})
  void allConsumersLearnThatTheirGroupIsGone(String command) {
    List<Client> clients = IntStream.range(0, 12).mapToObj(i -> blocked("g", "c" + i)).toList();

    run(command);
    redis.advance(MOMENT);

    for (Client client : clients) {
      assertThat(replies(client)).singleElement().asString().startsWith("-NOGROUP No such key");
    }
  }

  @Test
  void aConsumerLearnsThatItsBalancerHasReplacedTheStreamAtAnyMoment() {
    for (int steps = 0; steps < 60; steps++) {
      redis.pipeline("DEL s", "XGROUP CREATE s g 0 MKSTREAM", "XGROUP CREATECONSUMER s g c");
      redis.advance(MOMENT);
      Client client = workers.connect();
      client.send("XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
      redis.loop.runSome(steps);

      workers.connect().run("SET s text");

      assertThat(replies(client))
          .as("after %d steps", steps)
          .singleElement()
          .asString()
          .startsWith("-WRONGTYPE");
    }
  }

  @Test
  void manyPagesOfPendingEntriesAreChangedThroughColdCaches() {
    add(3000, "v");
    run("XGROUP CREATE s h 0");
    for (int i = 0; i < 6; i++) {
      runCold("XREADGROUP GROUP g c%d COUNT 500 STREAMS s >".formatted(i % 3));
    }
    runCold("XREADGROUP GROUP h c STREAMS s >");

    assertThat(runCold("XACK s g 1 700 2999 3001")).isEqualTo(":3");
    assertThat(runCold("XCLAIM s g c0 0 2900 IDLE 70 JUSTID")).isEqualTo("[2900-0]");
    assertThat(runCold("XPENDING s g IDLE 70 - + 5")).isEqualTo("[[2900-0, c0, :70, :1]]");
    assertThat(runCold("XPENDING s g (499 + 2 c0"))
        .isEqualTo("[[500-0, c0, :0, :1], [1501-0, c0, :0, :1]]");
    assertThat(runCold("XGROUP DELCONSUMER s g c1")).isEqualTo(":999");
    assertThat(runCold("XTRIM s MINID 4")).isEqualTo(":3");
    assertThat(runCold("XAUTOCLAIM s g c2 0 0 COUNT 3 JUSTID"))
        .isEqualTo("[5-0, [4-0], [2-0, 3-0]]");
    assertThat(runCold("XPENDING s g")).isEqualTo("[:1996, 4-0, 3000-0, [[c0, 997], [c2, 999]]]");
    assertThat(runCold("XGROUP DESTROY s g")).isEqualTo(":1");
    assertThat(runCold("XTRIM s MAXLEN 0")).isEqualTo(":2997");
    assertThat(runCold("XPENDING s h")).isEqualTo("[:3000, 1-0, 3000-0, [[c, 3000]]]");
    assertThat(runCold("XGROUP DELCONSUMER s h c")).isEqualTo(":3000");
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void aTrimThatWritesTheStreamAnewKeepsItsGroups() {
    add(600, "x".repeat(1500));
    run("XREADGROUP GROUP g c COUNT 599 STREAMS s >");
    redis.groups.recording = true;

    assertThat(runCold("XTRIM s MAXLEN 1")).isEqualTo(":599");

    assertThat(redis.groups.commands.toString()).doesNotContain("delete: true");
    assertThat(runCold("XPENDING s g")).isEqualTo("[:599, 1-0, 599-0, [[c, 599]]]");
    assertThat(runCold("XACK s g 300")).isEqualTo(":1");
    assertThat(runCold("XREADGROUP GROUP g c STREAMS s >")).startsWith("[[s, [[600-0");
  }

  @Test
  void aLongBacklogComesWholeAndItsGroupIsRemovedInSteps() {
    add(12_000, "v");
    assertThat(entries(redis.run("XREADGROUP GROUP g c STREAMS s >"))).isEqualTo(12_000);
    assertThat(entries(redis.run("XREADGROUP GROUP g c STREAMS s 0"))).isEqualTo(12_000);
    assertThat(items(items(redis.run("XAUTOCLAIM s g c 0 0 COUNT 20000")).get(1))).hasSize(12_000);
    run("XTRIM s MAXLEN 0");
    RedisFixture.Client cold = redis.addBalancer().connect();
    redis.groups.recording = true;
    assertThat(ReplyText.of(cold.run("XACK s g 6000"))).isEqualTo(":1");
    assertThat(redis.groups.queries).as("the root, and two levels of two trees").hasSizeLessThan(7);

    assertThat(runCold("XGROUP DESTROY s g")).isEqualTo(":1");
    assertThat(redis.storedParts()).isPositive();
    run("XGROUP CREATE s g 0");
    assertThat(run("XINFO GROUPS s")).contains("consumers, :0, pending, :0");
    runCold("XADD s * f v");
    runCold("XADD s * f v");

    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void largeEntriesComeWhole() {
    String large = "x".repeat(1_000_000);
    for (int i = 1; i <= 40; i++) {
      redis.call("XADD", "s", "" + i, "f", large);
    }

    assertThat(entries(redis.run("XREADGROUP GROUP g c COUNT 99 STREAMS s >"))).isEqualTo(40);
    assertThat(entries(redis.run("XREADGROUP GROUP g c COUNT 99 STREAMS s 0"))).isEqualTo(40);
    assertThat(runCold("XAUTOCLAIM s g other 100000 0")).isEqualTo("[18-0, [], []]");
    assertThat(items(items(redis.run("XAUTOCLAIM s g other 0 0")).get(1))).hasSize(40);
  }

  @Test
  void namesMayBeLongButHaveALimit() {
    String name = "n".repeat(4095);
    add(9, "v");
    for (int i = 0; i < 9; i++) {
      run("XREADGROUP GROUP g %s%d COUNT 1 STREAMS s >".formatted(name, 8 - i));
    }

    assertThat(runCold("XPENDING s g - + 9 " + name + 3))
        .isEqualTo("[[6-0, " + name + "3, :0, :1]]");
    assertThat(run("XGROUP CREATE s " + name + "ab 0")).contains("at most 4096 bytes");
    assertThat(run("XREADGROUP GROUP g " + name + "ab STREAMS s >")).contains("at most 4096 bytes");
  }
}
