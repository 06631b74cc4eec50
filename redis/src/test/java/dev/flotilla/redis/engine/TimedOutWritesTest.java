package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.runtime.LargeJobOptions;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A write that got TIMEOUT takes effect before the later commands on its keys, or never. */
class TimedOutWritesTest {
  private final RedisFixture redis = new RedisFixture();
  private final MemoryGroups groups = redis.groups;
  private final String a = groups.keyIn(1, "a");
  private final String b = groups.keyIn(1, "b");
  private final String elsewhere = groups.keyIn(2, "c");
  private Client client = redis.connect();

  private String run(String line) {
    return ReplyText.of(client.run(line.formatted(a, b, elsewhere)));
  }

  private void timeOut(String pipeline) {
    groups.set(1, Trouble.COMMANDS_DELAYED);
    client.send(pipeline.formatted(a, b, elsewhere).split(";"));
    redis.advance(Duration.ofSeconds(pipeline.contains("EXEC") ? 65 : 4));
    assertThat(ReplyText.of(client.take()).getLast()).startsWith("-TIMEOUT");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET %1$s late",
        "SET %1$s late EX 1000",
        "DEL %1$s",
        "SET %1$s late;SET %2$s late",
        "MSET %1$s late %2$s late",
        "MULTI;SET %1$s late;EXEC",
        "EVAL \"return redis.call('SET', ARGV[1], 'late')\" 0 %1$s"
      })
  void itDoesNotOverwriteALaterWrite(String write) {
    client.pipeline(write.formatted(a, b).split(";")); // stores the script
    run("SET %s first");
    timeOut(write);
    groups.set(1, Trouble.NONE);

    // The other slot's session does not learn that the first write was given up.
    assertThat(run("MSET %3$s x %1$s second")).isEqualTo("+OK");
    redis.advance(Duration.ofMillis(100));
    groups.deliverDelayed();

    assertThat(run("GET %s")).isEqualTo("second");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET %s",
        "EXISTS %1$s %3$s",
        "EVAL \"return redis.call('GET', ARGV[1])\" 0 %s",
        "KEYS *",
        "DBSIZE",
        "FLUSHDB"
      })
  void itDoesNotAppearAfterACommandThatFoundItsKeyAbsent(String command) {
    run("GET %s");
    timeOut("SET %s late");
    groups.set(1, Trouble.NONE);
    redis.advance(Duration.ofSeconds(command.equals("FLUSHDB") ? 3 : 0));

    assertThat(run(command)).isIn("nil", ":0", "[]", "+OK");
    groups.deliverDelayed();

    assertThat(run("GET %s")).isEqualTo("nil");
  }

  @Test
  void itDoesNotFollowALargeCommand() {
    redis.largeJobs = new LargeJobOptions(2, 2);
    client = redis.addBalancer().connect();
    timeOut("SET %s late");
    groups.set(1, Trouble.NONE);

    assertThat(run("MSET %3$s x %2$s x %1$s second")).isEqualTo("+OK");
    groups.deliverDelayed();

    assertThat(run("GET %s")).isEqualTo("second");
  }

  @Test
  void writesThatSharedACommandAreAllCancelled() {
    List<String> keys = IntStream.range(0, 40).mapToObj(i -> groups.keyIn(1, i + "k")).toList();
    groups.set(1, Trouble.COMMANDS_DELAYED);
    keys.forEach(key -> redis.connect().send("SET " + key + " late"));
    redis.advance(Duration.ofSeconds(4));
    groups.set(1, Trouble.NONE);
    redis.advance(Duration.ofSeconds(10));
    String exists = "EXISTS " + String.join(" ", keys);

    assertThat(run(exists)).isEqualTo(":0");
    groups.deliverDelayed();

    assertThat(run(exists)).isEqualTo(":0");
  }

  @Test
  void onlyItsKeysWaitWhileItsGroupTakesNoWrites() {
    timeOut("SET %s late");
    long start = redis.now();

    assertThat(run("GET %2$s")).isEqualTo("nil");
    assertThat(run("SET %3$s 1")).isEqualTo("+OK");
    assertThat(redis.now() - start).isLessThan(10);
    assertThat(run("GET %s")).startsWith("-TRYAGAIN");

    groups.deliverDelayed();
    groups.set(1, Trouble.NONE);
    redis.advance(Duration.ofSeconds(5));
    assertThat(run("GET %s")).isEqualTo("late");
  }

  @Test
  void aFullDiskAcceptsTheCancellation() {
    timeOut("SET %s late");
    groups.set(1, Trouble.DISK_FULL);
    redis.advance(Duration.ofSeconds(5));

    assertThat(run("DEL %s")).isEqualTo(":0");
    groups.set(1, Trouble.NONE);
    groups.deliverDelayed();

    assertThat(run("GET %s")).isEqualTo("nil");
  }
}
