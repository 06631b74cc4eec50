package dev.flotilla.redis.sort;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SortingTest {
  private final RedisFixture redis = new RedisFixture();

  private String run(String line) {
    return ReplyText.of(redis.run(line));
  }

  private static String each(int count, String format) {
    return IntStream.range(0, count).mapToObj(format::formatted).collect(Collectors.joining(" "));
  }

  @Test
  void allWeightsAreReadInOneRoundAndAllValuesInAnother() {
    run("SADD ids " + each(100, "%d"));
    run("MSET " + each(100, "weight:%1$d -%1$d.5"));
    redis.pipeline("HSET user:99 name ann", "HSET user:97 name bob", "SET user:98 no-hash");
    redis.balancer().runs = 0;

    assertThat(run("SORT ids BY weight:* LIMIT 0 3 GET # GET user:*->name"))
        .isEqualTo("[99, ann, 98, nil, 97, bob]");

    assertThat(redis.balancer().runs).isEqualTo(3);
  }

  @Test
  void aPageInTheListsOwnOrderDoesNotReadTheRest() {
    run("RPUSH list " + each(20_000, "element-%d"));
    redis.groups.answeredBytes = 0;

    Reply page = redis.addBalancer().connect().run("SORT list BY nosort DESC LIMIT 5000 2");

    assertThat(ReplyText.of(page)).isEqualTo("[element-14999, element-14998]");
    assertThat(redis.groups.answeredBytes).isLessThan(50_000);
  }

  @Test
  void aSmallRequestCannotAskForAHugeAnswer() {
    redis.limitCommandMemory(16 << 20);
    run("RPUSH list " + "1 ".repeat(2000));
    redis.call("SET", "k1", "x".repeat(100_000));

    assertThat(run("SORT list GET k*")).contains("16 MiB");
    assertThat(run("SORT list" + " GET #".repeat(501))).contains("16 MiB");
  }

  @Test
  void aStoredResultReplacesAnyKeyAndWakesItsWaiters() {
    redis.pipeline("ZADD scores 1 b 2 a", "SET old 1 EX 100");
    RedisFixture.Client waiter = redis.connect();
    waiter.send("BLPOP queue 0");
    assertThat(waiter.take()).isEmpty();

    assertThat(
            ReplyText.of(
                redis.pipeline(
                    "SORT scores ALPHA STORE old", "TTL old", "SORT old ALPHA DESC STORE queue")))
        .containsExactly(":2", ":-1", ":2");

    assertThat(ReplyText.of(waiter.await())).containsExactly("[queue, b]");
  }
}
