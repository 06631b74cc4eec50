package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture.Client;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands of one pipeline take effect in order, whatever another balancer does meanwhile. */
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

  @ParameterizedTest
  @ValueSource(strings = {"SET %s 1", "INCR %s", "MSET %s 1 other 1", "SETNX %s 1"})
  void ofTwoClientsThatSetAFlagAndReadTheOthersOneSeesIt(String write) {
    RedisFixture redis = new RedisFixture();
    Client here = redis.connect();
    Client there = redis.addBalancer().connect();
    for (int steps = 0; steps < 16; steps++) {
      String a = redis.groups.keyIn(1, steps + "a");
      String b = redis.groups.keyIn(2, steps + "b");

      here.send(write.formatted(a), "GET " + b);
      redis.loop.runSome(steps);
      there.send(write.formatted(b), "GET " + a);

      assertThat(ReplyText.of(List.of(here.await().getLast(), there.await().getLast())))
          .as("after %d steps", steps)
          .contains("1");
    }
  }
}
