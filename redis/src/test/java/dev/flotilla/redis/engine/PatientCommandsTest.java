package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Load makes a command wait for up to a minute, and causes no error before that. */
class PatientCommandsTest {
  private static final Duration BEYOND_OTHER_TIMEOUTS = Duration.ofSeconds(25);

  private final RedisFixture redis = ScriptedCommands.fixture();
  private final MemoryGroups groups = redis.groups;
  private final String a = groups.keyIn(1, "a");
  private final String b = groups.keyIn(2, "b");

  private Client send(String command) {
    Client client = redis.connect();
    client.send(command);
    return client;
  }

  @ParameterizedTest
  @ValueSource(strings = {"SET %s 1", "SET %s 1 NX", "MSET %s 1 %s 1"})
  void aCommandWaitsForAnOverloadedNode(String command) {
    groups.set(1, Trouble.OVERLOADED);
    Client client = send(command.formatted(a, b));
    redis.advance(BEYOND_OTHER_TIMEOUTS);
    groups.set(1, Trouble.NONE);

    assertThat(client.await()).containsExactly(OK);
  }

  @Test
  void aNodeThatStaysOverloadedCausesAnErrorAfterAMinute() {
    groups.set(1, Trouble.OVERLOADED);
    Client client = send("INCR " + a);
    redis.advance(Duration.ofSeconds(59));
    assertThat(client.take()).isEmpty();
    redis.advance(Duration.ofSeconds(5));

    assertThat(ReplyText.of(client.take().getFirst())).contains("TRYAGAIN");
  }

  @Test
  void aScriptWaitsForAWorker() {
    redis.balancer().scripts =
        _ -> {
          throw new RejectedExecutionException();
        };
    Client client = send("CALLS 'INCR n'");
    redis.advance(BEYOND_OTHER_TIMEOUTS);
    redis.balancer().scripts = redis.loop;
    client.await();

    assertThat(redis.run("INCR n")).isEqualTo(integer(2));
  }

  @Test
  void aCommandWaitsWhileOtherTransactionsTakeTurnsOnItsKeys() {
    List<String> keys = List.of(a, groups.keyIn(1, "other"));
    Runnable unlock = groups.lock(1, a);
    Client client = send("MSET %s 1 %s 1 %s 1".formatted(keys.get(0), keys.get(1), b));
    for (int second = 1; second <= BEYOND_OTHER_TIMEOUTS.toSeconds(); second++) {
      redis.advance(Duration.ofSeconds(1));
      unlock.run();
      unlock = groups.lock(1, keys.get(second % 2));
    }
    unlock.run();

    assertThat(client.await()).containsExactly(OK);
  }

  @Test
  void aGroupThatOnlyReportsLocksDoesNotCountAsSilent() {
    List<String> keys =
        IntStream.range(0, 100).mapToObj(i -> groups.keyIn(1, "k" + i + ":")).toList();
    List<Runnable> unlocks = keys.stream().map(key -> groups.lock(1, key)).toList();
    groups.roundTrip = Duration.ofMillis(100);
    String value = "x".repeat(50_000);
    List<Client> crowd = keys.stream().map(key -> send("SET " + key + " " + value)).toList();
    redis.advance(Duration.ofSeconds(8));
    unlocks.forEach(Runnable::run);

    assertThat(crowd).allSatisfy(client -> assertThat(client.await()).containsExactly(OK));
  }
}
