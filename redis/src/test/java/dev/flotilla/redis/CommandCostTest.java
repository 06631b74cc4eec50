package dev.flotilla.redis;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a command's cost depends on what it requests rather than on the total size of its
 * keys.
 */
class CommandCostTest {
  private final RedisFixture redis = new RedisFixture();

  private String run(String line) {
    return ReplyText.of(redis.run(line));
  }

  private static String words(int count, IntFunction<String> word) {
    return IntStream.range(0, count).mapToObj(word).collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "SETBIT k %d 1, GETBIT k 199000, :1",
    "BITFIELD k INCRBY u13 %d 5, BITFIELD k GET u13 199000, [:5]",
    "SETRANGE k %d ab, GETRANGE k 199000 199001, ab",
    "APPEND k %d;BITCOUNT k 0 9;BITPOS k 1 0 9, GETRANGE k -6 -1, 199000"
  })
  void smallChangesDoNotCopyALargeString(String changes, String check, String expected) {
    int bytes = 1_000_000;
    int count = 200;
    redis.call("SETBIT", "k", Integer.toString(8 * bytes - 1), "1");
    String[] lines =
        IntStream.range(0, count)
            .mapToObj(i -> changes.formatted(1000 * i))
            .collect(Collectors.joining(";"))
            .split(";", -1);
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    redis.pipeline(lines);

    long copies = (threads.getCurrentThreadAllocatedBytes() - before) / bytes;
    assertThat(copies).isLessThan(count / 2);
    assertThat(run(check)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "LCS a b LEN, :2500",
    "SORT list LIMIT 0 1, [1]",
    "SORT_RO list BY nosort LIMIT 0 5000 GET x GET x GET x, nil"
  })
  void cpuHeavyCommandsOnSmallDataRunOffTheEventLoop(String command, String expected) {
    redis.call("MSET", "a", "ab".repeat(2500), "b", "bc".repeat(2500));
    run("RPUSH list " + "1 ".repeat(10_000));
    AtomicInteger elsewhere = new AtomicInteger();
    redis.balancer().scripts =
        task -> {
          elsewhere.incrementAndGet();
          redis.loop.execute(task);
        };

    assertThat(run(command)).contains(expected);
    assertThat(elsewhere).hasPositiveValue();
  }

  @Test
  void aKeyThatIsNamedOftenIsCombinedOnce() {
    redis.call("SET", "k", "x".repeat(1_000_000));
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    assertThat(run("BITOP XOR result" + " k".repeat(1001))).isEqualTo(":1000000");

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(200_000_000);
    assertThat(run("GETRANGE result -2 -1")).isEqualTo("xx");
    assertThat(run("LCS k k")).contains("at most 134217728");
  }

  @Test
  void aDifferenceWithManySmallSetsDoesNotLookForEachMemberInEach() {
    run("ZADD all " + words(4000, i -> i + " member-" + i));
    redis.pipeline(
        IntStream.range(0, 300)
            .mapToObj(i -> "SADD s" + i + " member-" + i)
            .toArray(String[]::new));

    assertThat(run("ZDIFFSTORE rest 301 all " + words(300, i -> "s" + i))).isEqualTo(":3700");
    assertThat(run("ZRANGE rest 0 0 WITHSCORES")).isEqualTo("[member-300, 300]");
  }

  @ParameterizedTest
  @CsvSource({
    "SINTERCARD 1 k, :3000",
    "SINTERCARD 2 k k LIMIT 2000, :2000",
    "ZINTERCARD 1 k, :3000",
    "ZINTERCARD 2 k k LIMIT 2000, :2000",
    "ZDIFF 2 k k, []"
  })
  void aSetIsCombinedWithItselfWithoutReadingItsMembers(String command, String expected) {
    run("SADD k " + words(3000, i -> "member-" + i));
    RedisFixture.Balancer cold = redis.addBalancer();
    redis.groups.recording = true;

    assertThat(ReplyText.of(cold.connect().run(command))).isEqualTo(expected);
    assertThat(redis.groups.queries).isEmpty();
  }
}
