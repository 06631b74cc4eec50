package dev.flotilla.redis.hash;

import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.error;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HashCommandsTest {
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
        reply instanceof Reply.MapOf whole ? whole.items() : ((Reply.Array) reply).items());
  }

  /** Fills the hash with enough fields for its B+tree to have inner pages. */
  private void fillLarge() {
    String value = " " + "v".repeat(200);
    expect(
        IntStream.range(0, 1000)
            .mapToObj(i -> " f" + i + value)
            .collect(Collectors.joining("", "HSET h", "")),
        integer(1000));
  }

  @Test
  void fieldsKeepTheirOrderOfInsertion() {
    expect("HSET h b 1 a 2 b 3", integer(2));
    expect("HMSET h '' '' a 22", Reply.OK);
    expect("HSETNX h a 9", integer(0));
    expect("HSETNX h c 4", integer(1));
    expect("HGETALL h", Reply.map(bulks("b", "3", "a", "22", "", "", "c", "4")));
    expect("HKEYS h", array(bulks("b", "a", "", "c")));
    expect("HVALS h", array(bulks("3", "22", "", "4")));
    expect("HMGET h a x ''", array(bulk("22"), Reply.NULL, bulk("")));
    expect("HLEN h", integer(4));
    expect("HSTRLEN h a", integer(2));
    expect("HEXISTS h ''", integer(1));
    expect("HSET h a 1 b", error("ERR wrong number of arguments for 'hset' command"));
    expect("HMSET h a 1 b", error("ERR wrong number of arguments for 'hmset' command"));
  }

  @Test
  void keyKeepsItsExpiryAndGoesWithItsLastField() {
    redis.pipeline("HSET h a 1", "EXPIRE h 100", "HSET h b 2");
    expect("HDEL h a a x", integer(1));
    expect("TTL h", integer(100));
    expect("HDEL h b", integer(1));
    expect("EXISTS h", integer(0));
    expect("HGET h b", Reply.NULL);
    expect("HGETALL h", Reply.map(List.of()));
    expect("HSTRLEN h b", integer(0));
  }

  @Test
  void everyCommandRefusesAnotherType() {
    redis.run("SET s 1");
    for (String command :
        List.of(
            "HSET s a 1",
            "HMSET s a 1",
            "HSETNX s a 1",
            "HDEL s a",
            "HINCRBY s a 1",
            "HINCRBYFLOAT s a 1",
            "HGET s a",
            "HMGET s a",
            "HEXISTS s a",
            "HSTRLEN s a",
            "HLEN s",
            "HGETALL s",
            "HKEYS s",
            "HVALS s",
            "HRANDFIELD s 0",
            "HSCAN s 0")) {
      expect(command, CommandError.wrongType().reply());
    }
  }

  @Test
  void incrementsRejectNonNumericValuesAndOverflow() {
    expect("HINCRBY h n -9223372036854775807", integer(-Long.MAX_VALUE));
    expect("HINCRBY h n -2", error("ERR increment or decrement would overflow"));
    expect("HINCRBY h n -1", integer(Long.MIN_VALUE));
    expect("HINCRBYFLOAT h f 10.5", bulk("10.5"));
    expect("HINCRBYFLOAT h f 0.1", bulk("10.6"));
    expect("HINCRBY h f 1", error("ERR hash value is not an integer"));
    redis.run("HSET h text ' 1' endless inf");
    expect("HINCRBYFLOAT h text 1", error("ERR hash value is not a float"));
    expect("HINCRBYFLOAT h endless 1", error("ERR increment would produce NaN or Infinity"));
    expect("HINCRBYFLOAT new f inf", error("ERR value is NaN or Infinity"));
    expect("EXISTS new", integer(0));
  }

  @Test
  void randomFieldsRepeatOnlyForANegativeCount() {
    redis.limitCommandMemory(16 << 20);
    expect("HRANDFIELD h", Reply.NULL);
    expect("HRANDFIELD h -3", Reply.EMPTY_ARRAY);
    redis.run("HSET h a 1");
    expect("HRANDFIELD h", bulk("a"));
    expect("HRANDFIELD h 5", array(bulks("a")));
    expect("HRANDFIELD h -2 withvalues", Reply.pairs(bulks("a", "1", "a", "1")));
    expect("HRANDFIELD h 1 values", SYNTAX);
    expect("HRANDFIELD h -9223372036854770000 WITHVALUES", error("ERR value is out of range"));
    assertThat(failure(redis.run("HRANDFIELD h -2000000"))).contains("16 MiB");
    fillLarge();
    assertThat(items(redis.addBalancer().connect().run("HRANDFIELD h 300")))
        .hasSize(300)
        .doesNotHaveDuplicates();
  }

  @Test
  void scanChecksItsArgumentsInRedissOrder() {
    expect("HSCAN h x", error("ERR invalid cursor"));
    expect("HSCAN h -1", error("ERR invalid cursor"));
    expect("HSCAN h 0 nonsense", array(bulk("0"), Reply.EMPTY_ARRAY));
    redis.run("HSET h a 1 ab 2 b 3");
    expect("HSCAN h 0 MATCH a* COUNT 1", array(bulk("0"), array(bulks("a", "1", "ab", "2"))));
    expect("HSCAN h 0 COUNT 0", SYNTAX);
    expect("HSCAN h 0 MATCH", SYNTAX);
    expect("HSCAN h 0 TYPE hash", SYNTAX);
  }

  @Test
  void scanGoesOnAtAnotherBalancer() {
    fillLarge();
    List<RedisFixture.Client> clients = List.of(redis.connect(), redis.addBalancer().connect());
    List<Reply> fields = new ArrayList<>();
    String cursor = "0";
    int steps = 0;
    do {
      List<Reply> reply = items(clients.get(steps++ % 2).run("HSCAN h " + cursor + " COUNT 100"));
      cursor = ((Reply.Bulk) reply.getFirst()).value().toStringUtf8();
      items(reply.getLast()).stream()
          .filter(item -> !item.equals(bulk("v".repeat(200))))
          .forEach(fields::add);
    } while (!cursor.equals("0") && steps < 20);
    assertThat(steps).isEqualTo(10);
    assertThat(fields).hasSize(1000).doesNotHaveDuplicates();
  }

  @Test
  void twoBalancersLoseNoIncrementOfALargeHash() {
    fillLarge();
    RedisFixture.Client one = redis.connect();
    RedisFixture.Client two = redis.addBalancer().connect();
    for (int round = 0; round < 10; round++) {
      one.send("HINCRBY h a 1", "HINCRBY h b 1");
      two.send("HINCRBY h b 1", "HINCRBY h a 1", "HDEL h f" + round);
      one.await();
      two.await();
    }
    expect("HMGET h a b", array(bulks("20", "20")));
    assertThat(items(two.run("HGETALL h"))).hasSize(2 * 992);
  }

  @Test
  void pageThatChangesAfterItsRootWasReadIsAConflict() {
    fillLarge();
    RedisFixture.Balancer cold = redis.addBalancer();
    RedisFixture.Client reader = cold.connect();
    List<Runnable> held = new ArrayList<>();
    cold.scripts = held::add;
    reader.send("EVAL_RO \"return redis.call('HGET', KEYS[1], 'f1')\" 1 h");
    redis.loop.runUntil(() -> !held.isEmpty());
    expect("HSET h f1 new", integer(0));
    cold.scripts = redis.loop;
    held.forEach(redis.loop::execute);
    assertThat(reader.await()).containsExactly(bulk("new"));
    assertThat(cold.conflicts).isPositive();
  }

  @Test
  void partsFollowARenameAndExpireWithTheirKey() {
    fillLarge();
    long parts = redis.storedParts();
    assertThat(parts).isGreaterThan(100);
    Reply all = redis.run("HGETALL h");
    redis.run("EXPIRE h 10");
    assertThat(redis.addBalancer().connect().run("RENAME h other")).isEqualTo(Reply.OK);
    expect("HGETALL other", all);
    assertThat(redis.storedParts()).isEqualTo(parts);
    redis.advance(Duration.ofSeconds(11));
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void writeAboveALimitHasNoEffect() {
    redis.limitCommandMemory(16 << 20);
    String largest = "x".repeat(RedisFixture.MAX_VALUE_BYTES);
    assertThat(redis.call("HSET", "h", "a", largest)).isEqualTo(integer(1));
    assertThat(failure(redis.call("HSET", "h", "b", "1", "c", largest + "x")))
        .contains("limits.value-bytes");

    assertThat(failure(redis.run("HMGET h" + " a".repeat(33)))).contains("16 MiB");
    expect("HKEYS h", array(bulks("a")));
  }

  private static String failure(Reply reply) {
    return ((Reply.Failure) reply).text().toStringUtf8();
  }
}
