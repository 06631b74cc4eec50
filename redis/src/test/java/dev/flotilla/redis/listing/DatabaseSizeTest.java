package dev.flotilla.redis.listing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.KeyspaceCount;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DatabaseSizeTest {
  private final RedisFixture redis = new RedisFixture();

  @Test
  void dbsizeAsksEachGroupOnceBeforeItsLockAndOnceUnderItAndListsNothing() {
    redis.call("EVAL", "for i = 1, 2500 do redis.call('SET', i, 1) end", "0");
    redis.connect().pipeline("SELECT 1", "SET other 1");
    redis.groups.recording = true;

    assertThat(redis.run("DBSIZE")).isEqualTo(Reply.integer(2_500));
    assertThat(redis.groups.queries)
        .filteredOn(query -> !query.hasProbeRange())
        .hasSize(2 * MemoryGroups.COUNT)
        .allMatch(Query::hasCount);
  }

  @ParameterizedTest
  @EnumSource(names = {"STATE_SCANNING", "STATE_EXPIRY_BACKLOG"})
  void dbsizeFallsBackToListingWhenCountersAreUnusable(KeyspaceCount.State state) {
    redis.run("MSET a 1 b 2");
    redis.groups.queryResults =
        bytes -> {
          QueryResult result = Messages.parse(QueryResult.parser(), bytes);
          return result == null || !result.hasCount()
              ? bytes
              : result.toBuilder()
                  .setCount(KeyspaceCount.newBuilder().setState(state))
                  .build()
                  .toByteArray();
        };

    assertThat(redis.run("DBSIZE")).isEqualTo(Reply.integer(2));
  }

  @Test
  void withoutRangeLocksDbsizeWaitsForEarlierLocksButNotForLaterOnes() {
    redis.level = Levels.MINIMUM;
    Runnable unlock = redis.groups.lock(1, redis.groups.keyIn(1, "earlier"));
    RedisFixture.Client client = redis.addBalancer().connect();
    client.send("DBSIZE");
    redis.advance(Duration.ofMillis(100));
    assertThat(client.take()).isEmpty();

    var _ = redis.groups.lock(1, redis.groups.keyIn(1, "later"));
    unlock.run();
    assertThat(client.await()).containsExactly(Reply.ZERO);
  }

  @Test
  void aLockThatNeverEndsGivesAnErrorThatMayBeRetried() {
    var _ = redis.groups.lock(1, redis.groups.keyIn(1, "k"));

    assertThat(((Reply.Failure) redis.run("DBSIZE")).text().toStringUtf8()).startsWith("TRYAGAIN");
  }
}
