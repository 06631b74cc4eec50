package dev.flotilla.redis.tracking;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A PONG follows the invalidations of the writes that another balancer has answered. */
class PingOrderTest {
  private final RedisFixture redis = new RedisFixture(tableWithPing());
  private final RedisFixture.Balancer other = redis.addBalancer();
  private final String key = redis.groups.keyIn(1, "k");
  private final String invalidation = "[invalidate, [" + key + "]]";

  private static CommandTable tableWithPing() {
    CommandTable.Builder table = RedisCommands.builder();
    table
        .define("PING", "Returns PONG.")
        .traits(CommandFlag.RUNS_LOCALLY, SessionAction.PING)
        .runs((_, _) -> Reply.status("PONG"));
    return table.build();
  }

  private Client connect() {
    Client client = other.connect();
    client.version = RespVersion.RESP3;
    return client;
  }

  private Client readerOfKey(Tracker.@Nullable Redirect redirect) {
    Client client = connect();
    var mode =
        new TrackingMode(TrackingMode.Scope.ALL_READS, Collections.emptyNavigableSet(), false);
    redis.loop.runUntil(client.session.tracking().turnOn(mode, redirect)::isDone);
    client.run("GET " + key);
    return client;
  }

  private List<String> receivedWithin(long millis, Client client) {
    redis.advance(Duration.ofMillis(millis));
    return ReplyText.of(client.take());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void itWaitsForALateWatch(boolean isRedirected) {
    Client target = connect();
    Client reader =
        readerOfKey(isRedirected ? new Tracker.Redirect(1, target.session.tracking()) : null);
    Client client = isRedirected ? target : reader;
    redis.groups.holdEvents(true);
    redis.run("SET " + key + " 1");

    client.send("PING", "PING");

    assertThat(receivedWithin(100, client)).isEmpty();
    redis.groups.holdEvents(false);
    assertThat(receivedWithin(100, client)).containsExactly(invalidation, "+PONG", "+PONG");
  }

  /** A transaction is answered at its decision, before the other groups apply it. */
  @Test
  void itWaitsForPreparedTransactionsButNotForLaterOnes() {
    Client client = readerOfKey(null);
    Runnable unlock = redis.groups.lock(1, key);

    client.send("PING");

    assertThat(receivedWithin(100, client)).isEmpty();
    var _ = redis.groups.lock(1, redis.groups.keyIn(1, "later"));
    unlock.run();
    redis.groups.put(1, key, "1");
    assertThat(receivedWithin(100, client)).containsExactly(invalidation, "+PONG");
  }

  @Test
  void aDeadGroupDelaysItByLessThanASecondAndFlushesOnlyItsCache() {
    Client client = readerOfKey(null);
    Client bystander = readerOfKey(null);
    Client untracked = connect();
    redis.groups.set(2, MemoryGroups.Trouble.DOWN);

    client.send("PING");
    untracked.send("PING");

    assertThat(receivedWithin(0, untracked)).containsExactly("+PONG");
    assertThat(receivedWithin(990, client))
        .containsExactly(invalidation, "[invalidate, nil]", "+PONG");
    assertThat(bystander.take()).isEmpty();
  }
}
