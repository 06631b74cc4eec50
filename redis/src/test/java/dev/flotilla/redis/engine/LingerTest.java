package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture.Client;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LingerTest {
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final Client late = redis.connect();

  /**
   * Runs a slow batch with commands from {@code count} clients. A command from {@code late} arrives
   * while the batch runs.
   */
  private List<Client> slowBatch(int count, Duration duration) {
    List<Runnable> scripts = new ArrayList<>();
    redis.balancer().scripts = scripts::add;
    List<Client> clients = Stream.generate(redis::connect).limit(count).toList();
    clients.forEach(client -> client.send("INCR n"));
    clients.getFirst().send("CALLS 'GET n'");
    redis.advance(duration);
    late.send("INCR n");
    redis.balancer().scripts = redis.loop;
    scripts.getFirst().run();
    clients.forEach(client -> assertThat(client.take()).isNotEmpty());
    return clients;
  }

  @Test
  void theNextBatchLingersForThePreviousBatchsClients() {
    List<Client> clients = slowBatch(8, Duration.ofMillis(9));
    int batches = redis.balancer().batches;
    for (Client client : clients.subList(0, 6)) {
      assertThat(late.take()).isEmpty();
      client.send("INCR n");
    }
    assertThat(late.take()).containsExactly(integer(9));
    assertThat(redis.balancer().batches).isEqualTo(batches + 1);
  }

  @Test
  void theWaitEndsAfterAThirdOfTheLastBatch() {
    slowBatch(8, Duration.ofMillis(9));
    redis.advance(Duration.ofMillis(2));
    assertThat(late.take()).isEmpty();
    redis.advance(Duration.ofMillis(1));
    assertThat(late.take()).containsExactly(integer(9));
  }

  @Test
  void aStalledBatchCausesNoLongWait() {
    slowBatch(8, Duration.ofSeconds(3));
    redis.advance(Duration.ofMillis(10));
    assertThat(late.take()).containsExactly(integer(9));
  }

  @Test
  void thereIsNoLingerAfterABatchWithFewClients() {
    slowBatch(3, Duration.ofMillis(9));
    assertThat(late.take()).containsExactly(integer(4));
  }
}
