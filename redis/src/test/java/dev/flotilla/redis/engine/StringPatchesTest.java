package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.LargeJobOptions;
import dev.flotilla.redis.view.ValueSizes;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A command on a part of a string moves only about that part between balancer and group. */
final class StringPatchesTest {
  private static final int SIZE = 900_000;

  private final RedisFixture redis = new RedisFixture();

  private long loggedBytes() {
    return redis.groups.commands.stream().mapToLong(Command::getSerializedSize).sum();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SETBIT big 7000000 1",
        "SETBIT absent 7000000 1",
        "SETRANGE big 16380 across-two-pages",
        "SETRANGE big 1000000 beyond",
        "APPEND big more",
        "BITFIELD big SET u8 #5 1 INCRBY u16 #400000 1",
        "GETBIT big 7000000",
        "GETRANGE big -10 -1",
        "BITCOUNT big 5 9",
        "BITPOS big 1",
        "BITFIELD_RO big GET u8 #800000",
        "STRLEN big",
        "APPEND big a;STRLEN big;EXPIRE big 100;SETBIT big 0 1",
        "MULTI;SETBIT big 0 1;INCR other;APPEND big a;EXEC",
        "MULTI;SETBIT big 0 1;DBSIZE;EXEC",
        "EVAL \"return redis.call('SETBIT', KEYS[1], 0, 1)\" 1 big",
        "EVAL \"return redis.call('APPEND', 'big', 'undeclared')\" 0"
      })
  void neitherTheLogNorTheReadsCarryTheString(String lines) {
    redis.call("SET", "big", "x".repeat(SIZE));
    redis.groups.recording = true;
    redis.groups.answeredBytes = 0;

    assertThat(redis.pipeline(lines.split(";", -1))).noneMatch(Reply.Failure.class::isInstance);

    assertThat(loggedBytes()).isLessThan(2_000);
    assertThat(redis.groups.answeredBytes).isLessThan(SIZE / 10);
  }

  @Test
  void aStringThatIsAlsoReadWholeLogsOnlyItsChange() {
    redis.call("SET", "big", "x".repeat(SIZE));
    redis.groups.recording = true;

    redis.pipeline("MULTI", "GET big", "SETBIT big 0 1", "GET big", "EXEC");

    assertThat(loggedBytes()).isLessThan(500);
  }

  @Test
  void aDenseHyperLogLogLogsOnlyItsChangedRegisters() {
    redis.run(
        IntStream.range(0, 5_000)
            .mapToObj(String::valueOf)
            .collect(Collectors.joining(" ", "PFADD h ", "")));
    redis.groups.recording = true;

    assertThat(redis.run("PFADD h a b c d e f")).isEqualTo(Reply.ONE);

    assertThat(loggedBytes()).isLessThan(500);
  }

  @Test
  void aFullQuotaRefusesOnlyAPatchThatGrowsTheString() {
    redis.call("SET", "big", "x".repeat(SIZE));
    redis.run("SETBIT big 0 1");
    redis.groups.setQuota("redis/0/", 60_000);
    assertThat(redis.groups.quotaBytes()).isBetween((long) SIZE, SIZE + 100L);

    assertThat(redis.run("APPEND big a")).isInstanceOf(Reply.Failure.class);
    assertThat(redis.run("SETBIT big 0 0")).isEqualTo(Reply.ONE);
  }

  /** Below level 9 every command reads and writes the whole string, which is the reference. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void repliesEqualThoseOfWholeStrings(long seed) {
    RedisFixture old = new RedisFixture();
    old.level = Levels.MINIMUM;
    old.groups.recording = true;
    LargeJobOptions options =
        LargeJobOptions.DEFAULT.withValueSizes(new ValueSizes(70_000, 16 << 10, 1 << 20));
    old.largeJobs = options;
    redis.largeJobs = options;
    Client reference = old.addBalancer().connect();
    List<Client> clients = List.of(redis.addBalancer().connect(), redis.addBalancer().connect());
    SplittableRandom random = new SplittableRandom(seed);
    for (int step = 0; step < 150; step++) {
      List<String> lines =
          new ArrayList<>(
              Stream.generate(() -> command(random)).limit(random.nextInt(1, 5)).toList());
      if (random.nextInt(3) == 0) {
        lines.addFirst("MULTI");
        // A listing makes the MULTI a large job.
        lines.addAll(random.nextBoolean() ? List.of("EXEC") : List.of("DBSIZE", "EXEC"));
      }
      lines.add(random.nextInt(4) == 0 ? "MGET a b" : "STRLEN a");
      String[] sent = lines.toArray(String[]::new);
      boolean isSame =
          clients.get(random.nextInt(2)).pipeline(sent).equals(reference.pipeline(sent));
      assertThat(isSame).as("step %d: %.300s", step, lines).isTrue();
    }

    assertThat(old.groups.commands)
        .map(Command::toByteString)
        .map((ByteString command) -> CommandOperation.levelOf(command))
        .containsOnly(Levels.MINIMUM);
    redis.run("DEL a b");
    assertThat(redis.storedParts()).isZero();
  }

  private static String command(SplittableRandom random) {
    String key = random.nextBoolean() ? "a" : "b";
    int offset =
        Math.max(
            0,
            List.of(0, 1_024, 16_384, 32_768, 65_536).get(random.nextInt(5))
                + random.nextInt(-9, 9));
    String text = String.valueOf(random.nextInt(1_000)).repeat(random.nextInt(8) == 0 ? 2_000 : 3);
    return switch (random.nextInt(18)) {
      case 0, 1 -> "SETBIT %s %d %d".formatted(key, 8 * offset + 3, random.nextInt(2));
      case 2, 3 -> "SETRANGE %s %d %s".formatted(key, offset, text);
      case 4, 5 -> "APPEND %s %s".formatted(key, text);
      case 6 -> "BITFIELD %s INCRBY u32 %d 77 GET u8 0".formatted(key, 8 * offset);
      case 7 -> "GETRANGE %s %d %d".formatted(key, offset, offset + random.nextInt(20_000));
      case 8 -> "BITCOUNT %s %d -1".formatted(key, offset);
      case 9 -> "BITPOS %s 1 %d".formatted(key, offset);
      case 10 -> "GET " + key;
      case 11 -> "SET %s %s".formatted(key, text.repeat(random.nextInt(1, 8)));
      case 12 -> (random.nextBoolean() ? "DEL " : "INCR ") + key;
      case 13 -> "EXPIREAT " + key + " 4000000000";
      case 14 -> "EXPIRETIME " + key;
      case 15 -> random.nextBoolean() ? "RENAME a b" : "COPY b a REPLACE";
      case 16 -> "EVAL \"redis.call('APPEND', ARGV[1], 'z') error('ends')\" 0 " + key;
      default ->
          "EVAL \"return redis.call('SETRANGE', ARGV[1], ARGV[2], 's')\" 0 %s %d"
              .formatted(key, offset);
    };
  }
}
