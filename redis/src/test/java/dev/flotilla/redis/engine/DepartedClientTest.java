package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.admission.Presence;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client that has timed out closes its connection, and sends its commands again on another. */
class DepartedClientTest {
  private final RedisFixture redis = new RedisFixture();
  private final MemoryGroups groups = redis.groups;
  private final Client client = redis.connect();
  private final String a = groups.keyIn(1, "a");
  private final String b = groups.keyIn(2, "b");

  @AfterEach
  void nothingIsLeftInALane() {
    assertThat(redis.balancer().engine.isIdle()).isTrue();
  }

  private void timeOutAndThen(Runnable mend) {
    redis.advance(Duration.ofSeconds(1));
    client.session.endInput(Presence.GAVE_UP);
    redis.advance(Duration.ofMillis(1));
    mend.run();
    redis.advance(Duration.ofSeconds(20));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"INCR %s", "SET %s 1", "MSET %s 1 %s 1", "MSET %2$s 1 %1$s 1", "RPUSH %s x"})
  void aDepartedClientsCommandIsNotRetriedAfterAnElection(String command) {
    groups.set(1, Trouble.DOWN);
    client.send(command.formatted(a, b));
    timeOutAndThen(() -> groups.set(1, Trouble.NONE));
    assertThat(redis.run("EXISTS " + a + " " + b)).isEqualTo(integer(0));
  }

  @ParameterizedTest
  @ValueSource(strings = {"INCR %s", "SET %s 1", "MSET %s 1 %s 1", "MSET %2$s 1 %1$s 1"})
  void aDepartedClientsCommandIsNotRetriedAfterALockIsReleased(String command) {
    Runnable unlock = groups.lock(1, a);
    client.send(command.formatted(a, b));
    timeOutAndThen(unlock);
    assertThat(redis.run("EXISTS " + a + " " + b)).isEqualTo(integer(0));
  }

  @Test
  void aDepartedClientsCommandIsDroppedAfterWaitingForAdmission() {
    groups.set(1, Trouble.DOWN);
    for (int i = 0; i < 1_000; i++) {
      redis.connect().send("INCR " + groups.keyIn(1, i + ":"));
    }
    client.send("INCR " + a);
    redis.advance(Duration.ofSeconds(1));
    client.session.endInput(Presence.GAVE_UP);
    Client again = redis.connect();
    again.send("INCR " + a);
    groups.set(1, Trouble.NONE);
    redis.advance(Duration.ofSeconds(20));
    assertThat(again.take()).containsExactly(integer(1));
  }

  @Test
  void commandsPipelinedBehindADroppedCommandAreDropped() {
    Runnable unlock = groups.lock(1, a);
    client.send("INCR " + a);
    redis.advance(Duration.ofMillis(1));
    client.send("INCR " + b, "WATCH " + b, "INCR " + b);
    timeOutAndThen(unlock);
    assertThat(redis.run("GET " + b)).isEqualTo(NULL);
    assertThat(client.session.pendingCount()).isZero();
  }

  @Test
  void commandsPipelinedBehindAnUnknownOutcomeAreDropped() {
    groups.set(1, Trouble.ANSWERS_LOST);
    client.send("SET " + a + " 1");
    redis.advance(Duration.ofMillis(1));
    client.send("WATCH " + b, "INCR " + b);
    timeOutAndThen(() -> {});
    assertThat(redis.run("GET " + b)).isEqualTo(NULL);
  }

  @Test
  void aDepartedClientsRateLimitedPopRemovesNoElement() {
    redis.run("RPUSH q job");
    client.admission = _ -> Reply.error("TRYAGAIN too fast");
    client.send("BLPOP q 0");
    timeOutAndThen(() -> client.admission = _ -> null);
    assertThat(redis.run("LLEN q")).isEqualTo(integer(1));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 10})
  void otherClientsInTheSameOrAnEarlierBatchStillSucceed(int laterMillis) {
    Runnable unlock = groups.lock(1, a);
    Client staying = redis.connect();
    staying.send("INCRBY " + a + " 10");
    if (laterMillis > 0) {
      redis.advance(Duration.ofMillis(laterMillis));
    }
    client.send("INCR " + a);
    timeOutAndThen(unlock);
    assertThat(staying.await()).containsExactly(integer(10));
    assertThat(redis.run("GET " + a)).isEqualTo(bulk("10"));
  }

  @Test
  void aSetBatchedWithADepartedClientsSetIsNotLost() {
    String other = groups.keyIn(1, "other");
    groups.set(1, Trouble.DOWN);
    Client staying = redis.connect();
    staying.send("SET " + other + " 1");
    client.send("SET " + a + " 1");
    timeOutAndThen(() -> groups.set(1, Trouble.NONE));
    assertThat(staying.await()).containsExactly(OK);
    assertThat(redis.run("GET " + a)).isEqualTo(NULL);
  }

  /** Clients such as nc half-close the connection immediately and then read the replies. */
  @Test
  void aHalfClosedClientStillGetsItsRepliesAfterABriefLockWait() {
    Runnable unlock = groups.lock(1, a);
    client.send("INCR " + a, "INCR " + b);
    client.session.endInput(Presence.GAVE_UP);
    redis.advance(Duration.ofMillis(50));
    unlock.run();
    assertThat(client.await()).containsExactly(integer(1), integer(1));
  }

  @Test
  void aWriteThatHasWaitedBehindAnotherDepartedClientIsDropped() {
    groups.set(1, Trouble.DOWN);
    Client first = redis.connect();
    first.send("INCR " + a);
    redis.advance(Duration.ofMillis(200));
    client.send("SET " + a + " old");
    redis.advance(Duration.ofSeconds(1));
    first.session.endInput(Presence.GAVE_UP);
    client.session.endInput(Presence.GAVE_UP);
    first.await();
    groups.set(1, Trouble.NONE);
    redis.advance(Duration.ofSeconds(20));
    assertThat(redis.run("GET " + a)).isEqualTo(NULL);
  }
}
