package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture.Client;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Single plain SETs, which bypass the lanes. */
class DirectSetsTest {
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final MemoryGroups groups = redis.groups;
  private final String a = groups.keyIn(1, "a");
  private final String b = groups.keyIn(2, "b");

  @AfterEach
  void nothingIsLeftInALane() {
    assertThat(redis.balancer().engine.isIdle()).isTrue();
  }

  private Client sent(String... lines) {
    Client client = redis.connect();
    client.send(lines);
    return client;
  }

  @Test
  void aSetUsesNoLaneAndLaterCommandsWaitForIt() {
    Runnable unlock = groups.lock(1, a);
    Client client = sent("SET " + a + " 1");
    client.send("SET " + b + " 1");
    redis.advance(Duration.ofMillis(500));
    assertThat(redis.balancer().engine.isIdle()).isTrue();
    assertThat(redis.run("GET " + b)).isEqualTo(NULL);
    unlock.run();
    assertThat(client.await()).containsExactly(OK, OK);
  }

  @Test
  void aSetOutlastsTheLockOfABalancerThatDied() {
    Runnable unlock = groups.lock(1, a);
    Client client = sent("SET " + a + " 1");
    redis.advance(Duration.ofSeconds(8));
    unlock.run();
    assertThat(client.await()).containsExactly(OK);
    assertThat(redis.run("GET " + a)).isEqualTo(bulk("1"));
  }

  @Test
  void setsDoNotStarveASlowScriptOnTheirKey() {
    redis.balancer().scripts = task -> redis.loop.after(Duration.ofMillis(5).toNanos(), task);
    Client script = sent("EVAL \"return redis.call('INCR', KEYS[1])\" 1 " + a);
    for (int i = 0; i < 50; i++) {
      redis.advance(Duration.ofMillis(1));
      sent("SET " + a + " 7");
    }
    assertThat(script.take()).containsExactly(integer(1));
    assertThat(redis.balancer().conflicts).isZero();
  }

  @Test
  void theSetsOfAHotKeyBecomeFewWrites() {
    groups.recording = true;
    List<Client> clients = Stream.generate(() -> sent("SET " + a + " 1")).limit(50).toList();
    clients.forEach(client -> assertThat(client.await()).containsExactly(OK));
    assertThat(groups.commands)
        .hasSizeLessThanOrEqualTo(2)
        .noneMatch(command -> command.hasBatch());
  }
}
