package dev.flotilla.redis.string;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConditionalWritesTest {
  private final RedisFixture redis = new RedisFixture();

  private List<String> run(String... lines) {
    return ReplyText.of(redis.pipeline(lines));
  }

  @Test
  void onlyTheOwnerRenewsAndReleasesALock() {
    assertThat(
            run(
                "SET lock a IFEQ a",
                "SET lock a NX",
                "SET lock b IFEQ b",
                "SET lock a IFEQ a EX 9",
                "TTL lock"))
        .containsExactly("nil", "+OK", "nil", "+OK", ":9");
    assertThat(run("DELIFEQ lock b", "DELEX lock IFNE a", "DELEX lock IFEQ a"))
        .containsExactly(":0", ":0", ":1");
  }

  @Test
  void oneOfTwoBalancersWinsACompareAndSetOfALongString() {
    run("SET k " + "x".repeat(5_000));
    String digest = run("DIGEST k").getFirst();
    RedisFixture.Client one = redis.connect();
    RedisFixture.Client other = redis.addBalancer().connect();
    one.send("SET k a IFDEQ " + digest);
    other.send("SET k b IFDEQ " + digest);
    assertThat(List.of(one.await().getFirst(), other.await().getFirst()))
        .containsExactlyInAnyOrder(Reply.OK, Reply.NULL);
  }

  @Test
  void msetexWritesAllKeysOrNone() {
    assertThat(
            run(
                "MSETEX 2 a 1 b 2 NX EX 9",
                "MSETEX 2 c 3 b 3 NX",
                "MSETEX 2 b 4 d 4 KEEPTTL",
                "MGET a b c d",
                "TTL b",
                "TTL d"))
        .containsExactly(":1", ":0", ":1", "[1, 4, nil, 4]", ":9", ":-1");
  }
}
