package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.KeyPermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests cached reads, which bypass the engine's command queues (lanes), on the regular port and the
 * stale-read port.
 */
class CachedReadsTest {
  private final RedisFixture redis = new RedisFixture();
  private final MemoryGroups groups = redis.groups;
  private final RedisFixture.Balancer balancer = redis.balancer();
  private final Client other = redis.addBalancer().connect();
  private final String a = groups.keyIn(1, "a");
  private final String b = groups.keyIn(2, "b");

  @BeforeEach
  void cacheTwoKeys() {
    other.pipeline("SET " + a + " 1", "SET " + b + " 2");
    assertThat(redis.pipeline("GET " + a, "GET " + b)).containsExactly(bulk("1"), bulk("2"));
    groups.recording = true;
  }

  private void pass(int millis) {
    redis.loop.advance(Duration.ofMillis(millis));
  }

  /**
   * Sends a command and returns whether it completed without an event-loop iteration, and so
   * without contacting a node.
   */
  private static boolean isAnsweredAtOnce(Client client, String line) {
    client.send(line);
    return client.session.pendingCount() == 0;
  }

  private static KeyPermissions allBut(String key) {
    ByteString hidden = ByteString.copyFromUtf8("redis/0/" + key);
    return new KeyPermissions() {
      @Override
      public String user() {
        return "limited";
      }

      @Override
      public boolean mayRead(ByteString name) {
        return !name.equals(hidden);
      }

      @Override
      public boolean mayRead(KeyInterval keys) {
        return !keys.contains(hidden);
      }

      @Override
      public boolean mayWrite(ByteString name) {
        return mayRead(name);
      }

      @Override
      public boolean mayWrite(KeyInterval keys) {
        return mayRead(keys);
      }
    };
  }

  // ---- the regular port ----

  @Test
  void aPipelineOfCachedKeysCostsOneRollCallForEachGroupAndNoBatch() {
    assertThat(redis.pipeline("GET " + a, "STRLEN " + b, "MGET " + b + " " + a, "EXISTS " + a))
        .containsExactly(bulk("1"), integer(1), array(bulk("2"), bulk("1")), integer(1));
    assertThat(groups.rollCalls).hasSize(2).allMatch(call -> call.getKeysCount() == 0);
    assertThat(groups.queries).isEmpty();
    assertThat(balancer.batches).isZero();
  }

  @Test
  void eachKindOfChangeThroughAnotherBalancerIsSeenAtOnce() {
    other.run("SET " + a + " 3");
    assertThat(redis.run("GET " + a)).isEqualTo(bulk("3"));
    other.run("PEXPIRE " + a + " 50");
    assertThat(redis.run("PTTL " + a)).isEqualTo(integer(50));
    other.run("PERSIST " + a);
    assertThat(redis.run("PTTL " + a)).isEqualTo(integer(-1));
    other.run("DEL " + a);
    assertThat(redis.run("GET " + a)).isEqualTo(NULL);
    other.run("HSET " + a + " f v");
    assertThat(redis.run("HGET " + a + " f")).isEqualTo(bulk("v"));
    assertThat(redis.run("GET " + a).toString()).contains("WRONGTYPE");
    other.run("MSET " + a + " 4 " + b + " 5");
    assertThat(redis.run("MGET " + a + " " + b)).isEqualTo(array(bulk("4"), bulk("5")));
    other.run("FLUSHALL");
    assertThat(redis.run("MGET " + a + " " + b)).isEqualTo(array(NULL, NULL));
  }

  @Test
  void aCachedKeyEndsAtItsDeadlineThoughNoSweepHasRun() {
    other.run("PEXPIRE " + a + " 50");
    pass(49);
    assertThat(redis.run("GET " + a)).isEqualTo(bulk("1"));
    pass(1);
    assertThat(redis.run("GET " + a)).isEqualTo(NULL);
  }

  @Test
  void aLockKeepsACachedKeyFromBeingRead() {
    Runnable unlock = groups.lock(1, a);
    Client client = redis.connect();
    client.send("GET " + a);
    assertThat(client.take()).isEmpty();
    unlock.run();
    assertThat(client.await()).containsExactly(bulk("1"));
  }

  @Test
  void aWriteThatArrivesBehindReadsWaitsForThem() {
    Client client = redis.connect();
    client.send("GET " + a, "GET " + b);
    client.send("SET " + a + " 3");
    client.send("GET " + a);
    assertThat(client.await()).containsExactly(bulk("1"), bulk("2"), OK, bulk("3"));
  }

  @Test
  void readsKeepTheirOrderAndTheirDatabaseWhenTheCacheLacksOne() {
    String large = "x".repeat(20_000);
    other.call("SET", "large", large);
    Client client = redis.connect();
    client.send("GET " + a, "GET large", "GET " + b);
    client.send("SELECT 1", "GET " + a);
    assertThat(client.await()).containsExactly(bulk("1"), bulk(large), bulk("2"), OK, NULL);
    assertThat(client.run("GET " + a)).isEqualTo(NULL);
  }

  @Test
  void aRevokedRightCoversCachedKeysAtBothPorts() {
    Reply denied = Reply.error(EngineErrors.NO_PERMISSION);
    for (Client client : List.of(balancer.connect(), balancer.connectForStaleReads())) {
      assertThat(client.run("GET " + a)).isEqualTo(bulk("1"));
      client.rights = allBut(a);
      assertThat(client.pipeline("GET " + b, "GET " + a, "MGET " + b + " " + a, "GET " + b))
          .containsExactly(bulk("2"), denied, denied, bulk("2"));
      assertThat(client.denied).containsExactly("redis/0/" + a, "redis/0/" + a);

      Reply revoked = Reply.error("NOAUTH the token is revoked");
      client.admission = _ -> revoked;
      assertThat(client.run("GET " + b)).isEqualTo(revoked);
    }
  }

  @Test
  void aBlockingReadIsNotAnsweredFromTheCache() {
    other.run("XADD s 1-1 f v");
    redis.run("XLEN s");
    Client client = redis.connect();
    client.send("XREAD BLOCK 0 STREAMS s 1-1");
    assertThat(client.take()).isEmpty();
    other.run("XADD s 1-2 f w");
    assertThat(client.await()).singleElement().asString().contains("1-2");
  }

  @Test
  void aPopOfAKeyCachedAsEmptySeesAnotherBalancersPush() {
    assertThat(redis.run("LPOP list")).isEqualTo(NULL);
    other.run("RPUSH list x");
    assertThat(redis.run("LPOP list")).isEqualTo(bulk("x"));
  }

  @Test
  void aWriteBasedOnAStaleCachedValueLosesNoUpdate() {
    assertThat(redis.run("INCR " + a)).isEqualTo(integer(2));
    assertThat(other.run("INCR " + a)).isEqualTo(integer(3));
    assertThat(redis.run("INCR " + a)).isEqualTo(integer(4));
  }

  // ---- the stale-read port ----

  @Test
  void aStaleReadNeedsNoMessageAndIsAtMostAsOldAsTheBound() {
    Client stale = balancer.connectForStaleReads();
    groups.put(1, a, "3");
    assertThat(isAnsweredAtOnce(stale, "GET " + a)).isTrue();
    assertThat(stale.take()).containsExactly(bulk("1"));
    pass(100);
    assertThat(stale.run("GET " + a)).isEqualTo(bulk("3"));
  }

  @Test
  void aBalancerThatIsCutOffStopsAnsweringAtTheBound() {
    Client stale = balancer.connectForStaleReads();
    groups.set(1, Trouble.DOWN);
    pass(99);
    assertThat(isAnsweredAtOnce(stale, "GET " + a)).isTrue();
    pass(1);
    assertThat(isAnsweredAtOnce(stale, "GET " + a)).isFalse();
  }

  @Test
  void staleReadsAreNoOlderThanTheConnectionsLastWrite() {
    Client stale = balancer.connectForStaleReads();
    pass(1);
    groups.put(1, a, "3");
    assertThat(stale.run("SET " + b + " 4")).isEqualTo(OK);
    assertThat(stale.run("GET " + a)).isEqualTo(bulk("3"));
    assertThat(stale.run("GET " + b)).isEqualTo(bulk("4"));
  }

  @Test
  void watchDisablesStaleReadsUntilUnwatch() {
    Client stale = balancer.connectForStaleReads();
    stale.run("WATCH " + b);
    pass(1);
    assertThat(stale.run("GET " + a)).isEqualTo(bulk("1"));
    groups.put(1, a, "3");
    assertThat(stale.run("GET " + a)).isEqualTo(bulk("3"));
    stale.run("UNWATCH");
    pass(1);
    stale.run("GET " + a);
    assertThat(isAnsweredAtOnce(stale, "GET " + a)).isTrue();
  }

  @Test
  void aCounterThatIsRaisedByWatchLosesNoUpdate() {
    Client stale = balancer.connectForStaleReads();
    groups.put(1, a, "3");
    assertThat(stale.pipeline("WATCH " + a, "GET " + a)).containsExactly(OK, bulk("3"));
    groups.put(1, a, "4");
    assertThat(stale.pipeline("MULTI", "SET " + a + " 4", "EXEC").getLast())
        .isEqualTo(Reply.NULL_ARRAY);
  }

  @Test
  void multiAndScriptsAreNeverStale() {
    groups.put(1, a, "3");
    assertThat(balancer.connectForStaleReads().pipeline("MULTI", "GET " + a, "EXEC").getLast())
        .isEqualTo(array(bulk("3")));
    groups.put(1, a, "4");
    Client stale = balancer.connectForStaleReads();
    assertThat(stale.call("EVAL_RO", "return redis.call('GET', KEYS[1])", "1", a))
        .isEqualTo(bulk("4"));
  }
}
