package dev.flotilla.redis.set;

import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.error;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SetMemberCommandsTest {
  private static final Reply SYNTAX = error("ERR syntax error");

  private final RedisFixture redis = new RedisFixture();

  private void expect(String command, Reply reply) {
    assertThat(redis.run(command)).as(command).isEqualTo(reply);
  }

  private static List<Reply> bulks(String... words) {
    return Stream.of(words).map(word -> bulk(word)).toList();
  }

  private static List<Reply> items(Reply reply) {
    return List.copyOf(
        reply instanceof Reply.SetOf whole ? whole.items() : ((Reply.Array) reply).items());
  }

  private static Reply set(String... members) {
    return Reply.set(bulks(members));
  }

  /** Fills a set with one member per multiple of {@code step}, enough to span many pages. */
  private void fill(String key, int step) {
    redis.run(
        IntStream.range(0, 3000 / step)
            .mapToObj(i -> " a-rather-long-member-" + i * step)
            .collect(Collectors.joining("", "SADD " + key, "")));
  }

  @Test
  void membersAreAddedQueriedAndRemoved() {
    expect("SADD s b a b", integer(2));
    expect("SADD s a", integer(0));
    expect("SCARD s", integer(2));
    expect("SISMEMBER s a", integer(1));
    expect("SMISMEMBER s x b", array(integer(0), integer(1)));
    expect("SSCAN s 0 MATCH a", array(bulk("0"), array(bulks("a"))));
    expect("SREM s a x b", integer(2));
    expect("EXISTS s", integer(0));
    expect("SMEMBERS s", set());
  }

  @Test
  void aSmallIntegerSetIsReturnedInAscendingOrder() {
    redis.run("SADD s 10 -3 9");
    expect("SMEMBERS s", set("-3", "9", "10"));
    expect("SSCAN s 0", array(bulk("0"), array(bulks("-3", "9", "10"))));
  }

  @Test
  void moveChecksBothTypesUnlessTheSourceIsAbsent() {
    redis.pipeline("SADD from a b", "SET text 1");
    expect("SMOVE absent text a", integer(0));
    expect("SMOVE from text x", CommandError.wrongType().reply());
    expect("SMOVE from from a", integer(1));
    expect("SMOVE from to x", integer(0));
    expect("EXISTS to", integer(0));
    expect("SMOVE from to a", integer(1));
    expect("SMEMBERS from", set("b"));
    expect("SMEMBERS to", set("a"));
  }

  @Test
  void spopAndSrandmemberRepliesMatchRedis() {
    expect("SPOP s", Reply.NULL);
    expect("SPOP s 2", set());
    expect("SRANDMEMBER s", Reply.NULL);
    redis.run("SADD s a");
    expect("SRANDMEMBER s -2", array(bulks("a", "a")));
    expect("SRANDMEMBER s 0", Reply.EMPTY_ARRAY);
    expect("SRANDMEMBER s 1 1", SYNTAX);
    expect("SPOP s -1", error("ERR value is out of range, must be positive"));
    expect("SPOP s 1 1", SYNTAX);
    expect("SPOP s 0", set());
    expect("SPOP s", bulk("a"));
    expect("EXISTS s", integer(0));
  }

  @Test
  void everyMemberIsPickedAboutEquallyOften() {
    redis.run("SADD s a b c d");
    List<Reply> picked = new ArrayList<>(items(redis.run("SRANDMEMBER s -400")));
    IntStream.range(0, 200).forEach(_ -> picked.addAll(items(redis.run("SRANDMEMBER s 2"))));
    assertThat(
            picked.stream()
                .collect(Collectors.groupingBy(it -> it, Collectors.counting()))
                .values())
        .hasSize(4)
        .allSatisfy(count -> assertThat(count).isBetween(150L, 250L));
  }

  @Test
  void popsAtAColdBalancerTakeEachMemberOnce() {
    fill("s", 1);
    RedisFixture.Balancer cold = redis.addBalancer();
    RedisFixture.Client client = cold.connect();
    List<Reply> popped =
        new ArrayList<>(
            client.pipeline(Stream.generate(() -> "SPOP s").limit(20).toArray(String[]::new)));
    assertThat(cold.runs).isLessThan(8);
    popped.addAll(items(redis.run("SPOP s 2500")));
    popped.addAll(items(client.run("SPOP s 2500")));
    assertThat(popped).hasSize(3000).doesNotHaveDuplicates();
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void unionIntersectionAndDifferenceAreComputedAndCheckTypes() {
    redis.pipeline("SADD a 1 2 3 4", "SADD b 3 4 5", "SADD c 4", "SET text 1");
    expect("SUNION a absent b", set("1", "2", "3", "4", "5"));
    expect("SINTER a b a", set("3", "4"));
    expect("SINTER a absent", set());
    expect("SDIFF a b", set("1", "2"));
    expect("SDIFF c a", set());
    expect("SDIFF a c a", set());
    for (String command : List.of("SUNION", "SINTER", "SDIFF", "SINTERCARD 2", "SDIFFSTORE a")) {
      expect(command + " absent text", CommandError.wrongType().reply());
    }
  }

  @Test
  void storeReplacesItsDestinationWithTypeAndExpiry() {
    redis.pipeline("SADD a 1 2", "SADD b 2 3", "SET text 1 EX 100");
    expect("SUNIONSTORE text a b", integer(3));
    expect("TTL text", integer(-1));
    expect("SINTERSTORE a a b", integer(1));
    expect("SMEMBERS a", set("2"));
    expect("SDIFFSTORE text a b", integer(0));
    expect("EXISTS text", integer(0));
  }

  @Test
  void intersectionIsCountedUpToItsLimit() {
    redis.pipeline("SADD a 1 2 3", "SADD b 1 2 3 4");
    expect("SINTERCARD 2 a b", integer(3));
    expect("SINTERCARD 2 a b LIMIT 2", integer(2));
    expect("SINTERCARD 2 a b LIMIT 0", integer(3));
    expect("SINTERCARD 0 a", error("ERR numkeys should be greater than 0"));
    expect("SINTERCARD 3 a b", error("ERR Number of keys can't be greater than number of args"));
    expect("SINTERCARD 1 a LIMIT -1", error("ERR LIMIT can't be negative"));
    expect("SINTERCARD 1 a b", SYNTAX);
  }

  @Test
  void largeSetsCombineInFewRounds() {
    fill("two", 2);
    fill("three", 3);
    fill("five", 5);
    RedisFixture.Balancer cold = redis.addBalancer();
    assertThat(cold.connect().run("SINTERCARD 3 two three five")).isEqualTo(integer(100));
    assertThat(cold.runs).isLessThanOrEqualTo(4);
    assertThat(redis.addBalancer().connect().run("SINTERCARD 2 two three LIMIT 300"))
        .isEqualTo(integer(300));
    assertThat(redis.addBalancer().connect().run("SDIFFSTORE two two three five"))
        .isEqualTo(integer(800));
    assertThat(redis.addBalancer().connect().run("SUNIONSTORE five two three five"))
        .isEqualTo(integer(2200));
    assertThat(items(redis.run("SMEMBERS five"))).hasSize(2200);
    redis.run("DEL two three five");
    assertThat(redis.storedParts()).isZero();
  }
}
