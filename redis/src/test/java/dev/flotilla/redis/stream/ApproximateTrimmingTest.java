package dev.flotilla.redis.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import java.util.function.IntFunction;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The expected values are the replies of Redis 7.0. */
class ApproximateTrimmingTest {
  private final RedisFixture redis = new RedisFixture();

  private void add(int count, String options, IntFunction<String> value) {
    IntStream.rangeClosed(1, count)
        .mapToObj(i -> "XADD s " + options + " " + i + " f " + value.apply(i))
        .gather(Gatherers.windowFixed(50))
        .forEach(lines -> redis.pipeline(lines.toArray(String[]::new)));
  }

  private String runCold(String line) {
    return ReplyText.of(redis.addBalancer().connect().run(line));
  }

  @ParameterizedTest
  @CsvSource({
    "1, 109, 109",
    "30, 250, 50",
    "40, 250, 88",
    "100, 109, 37",
    "500, 109, 11",
    "1000, 109, 13",
    "2000, 109, 11",
    "2030, 109, 11",
    "2040, 109, 10",
    "5000, 109, 10",
    "20000, 109, 10"
  })
  void aCappedStreamKeepsWhatRedisKeeps(int bytes, int added, int kept) {
    add(added, "MAXLEN ~ 10", _ -> "x".repeat(bytes));

    assertThat(runCold("XLEN s")).isEqualTo(":" + kept);
  }

  @ParameterizedTest
  @CsvSource({"300, :0 :91 :26 :0 :1872 :11", "2000, :10 :88 :30 :0 :1860 :12"})
  void aStreamThatWasNeverTrimmedLosesTheBlocksThatRedisHas(int bytes, String removed) {
    add(2000, "", _ -> "x".repeat(bytes));

    assertThat(
            Stream.of(
                    "MAXLEN ~ 1990",
                    "MINID ~ 100",
                    "MINID ~ 1000 LIMIT 31",
                    "MAXLEN ~ 0 LIMIT 1",
                    "MAXLEN ~ 11 LIMIT 0",
                    "MAXLEN ~ 0")
                .map(options -> runCold("XTRIM s " + options)))
        .containsExactly(removed.split(" ", -1));
  }

  @Test
  void aTrimReadsNoPagesUntilTheStreamIsAHundredEntriesOverMaxlen() {
    add(10_099, "", _ -> "x".repeat(100));
    redis.groups.recording = true;

    assertThat(runCold("XTRIM s MAXLEN ~ 10000")).isEqualTo(":0");
    assertThat(redis.groups.queries).filteredOn(Query::hasSnapshot).isEmpty();
    assertThat(runCold("XTRIM s MAXLEN ~ 9999")).isEqualTo(":72");
  }

  @Test
  void largeEntriesAfterManySmallOnesGoOneByOne() {
    add(9_030, "", i -> i <= 9_000 ? "v" : "x".repeat(5000));

    assertThat(runCold("XTRIM s MAXLEN ~ 10")).isEqualTo(":9020");
  }

  @ParameterizedTest
  @CsvSource({"3000, 2000, 400", "200, 20000, 0"})
  void aTrimReadsLittleOfWhatItRemoves(int entries, int bytes, int mostLeaves) {
    add(entries, "", _ -> "x".repeat(bytes));
    redis.groups.recording = true;

    assertThat(runCold("XTRIM s MAXLEN ~ " + entries / 2)).isEqualTo(":" + entries / 2);
    int innerPages = entries / 20;
    assertThat(
            redis.groups.queries.stream()
                .flatMap(query -> query.getSnapshot().getPart().getOpsList().stream())
                .mapToInt(op -> op.getRead().getPartsCount())
                .sum())
        .isBetween(1, innerPages + mostLeaves);
  }
}
