package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture.Client;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The reads of one pipeline never go back in time, whatever another balancer writes meanwhile. */
class PipelineOrderTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "MULTI;GET %s;EXEC;GET %s",
        "GET %2$s;MULTI;GET %1$s;EXEC;GET %2$s",
        "EVAL_RO \"return {redis.call('GET', ARGV[1])}\" 0 %s;GET %s",
        "SET %s x NX GET;GET %s"
      })
  void aReadDoesNotOvertakeAnEarlierOne(String pipeline) {
    for (int steps = 0; steps < 32; steps++) {
      RedisFixture redis = new RedisFixture();
      String a = redis.groups.keyIn(2, "a");
      String b = redis.groups.keyIn(1, "b");
      redis.run("MSET " + a + " 1 " + b + " 1");
      Client reader = redis.connect();

      reader.send(pipeline.formatted(a, b).split(";"));
      redis.loop.runSome(steps);
      redis.groups.put(1, b, "2");
      redis.groups.put(2, a, "2");

      List<String> replies = reader.await().stream().map(ReplyText::of).toList();
      if (replies.get(replies.size() - 2).contains("2")) {
        assertThat(replies.getLast()).as("with a write after %d steps", steps).isEqualTo("2");
      }
    }
  }
}
