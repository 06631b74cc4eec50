package dev.flotilla.redis.listing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.RedisFixture;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class KeyspaceStatisticsTest {
  private final RedisFixture redis = new RedisFixture();
  private final KeyspaceStatistics statistics =
      new KeyspaceStatistics(
          redis.balancer().router,
          new RouterEnvironment(redis.loop, redis.loop, new SplittableRandom(1)));

  private void refresh() {
    redis.loop.runUntil(statistics.refresh()::isDone);
  }

  @Test
  void eachDatabaseIsSummedOverAllGroups() {
    redis.pipeline("SET a 1", "SELECT 10", "SET b 1");
    for (int i = 0; i < 20; i++) {
      redis.run("SET " + i + " 1 EX 600");
    }
    refresh();

    assertThat(statistics.databases())
        .containsExactly(
            DatabaseCount.newBuilder().setKeys(1).build(),
            DatabaseCount.newBuilder()
                .setDatabase(10)
                .setKeys(21)
                .setKeysWithTtl(20)
                .setTtlSeconds(12_000)
                .build());
  }

  @Test
  void anOutageKeepsTheLastCountsAndDelaysCallersOnlyBriefly() {
    redis.run("SET " + redis.groups.keyIn(1, "k") + " 1");
    refresh();
    redis.groups.set(1, MemoryGroups.Trouble.DOWN);

    CompletableFuture<Void> refreshed = statistics.refresh();
    redis.advance(Duration.ofMillis(250));
    assertThat(refreshed).isDone();
    redis.advance(Duration.ofSeconds(10));
    assertThat(statistics.databases()).extracting(DatabaseCount::getKeys).containsExactly(1L);
  }

  @Test
  void aRefreshSeesAWriteThatFollowsTheReadsOfTheRunningOne() {
    refresh();
    redis.groups.roundTrip = Duration.ofMillis(10);
    var _ = statistics.refresh();
    redis.advance(Duration.ofMillis(15));
    redis.groups.put(1, redis.groups.keyIn(1, "k"), "1");

    refresh();

    assertThat(statistics.databases()).extracting(DatabaseCount::getKeys).containsExactly(1L);
  }

  @Test
  void theNumberOfExpiredKeysNeverFalls() {
    assertThat(statistics.expiredKeys()).isEmpty();
    redis.pipeline("SET a 1 PX 5", "SET b 1 PX 5");
    redis.advance(Duration.ofSeconds(1));
    refresh();
    assertThat(statistics.expiredKeys()).hasValue(2);

    redis.groups.queryResults =
        bytes -> {
          QueryResult.Builder result =
              Objects.requireNonNull(Messages.parse(QueryResult.parser(), bytes)).toBuilder();
          result.getCountBuilder().clearExpiredKeys();
          return result.build().toByteArray();
        };
    refresh();
    assertThat(statistics.expiredKeys()).hasValue(2);
  }
}
