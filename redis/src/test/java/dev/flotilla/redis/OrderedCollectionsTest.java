package dev.flotilla.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands of lists, sorted sets and streams. */
class OrderedCollectionsTest {
  private final RedisFixture redis = new RedisFixture();

  private String run(String line) {
    return ReplyText.of(redis.run(line));
  }

  /** Runs the command through a new balancer, whose page cache is empty. */
  private String runCold(String line) {
    return ReplyText.of(redis.addBalancer().connect().run(line));
  }

  private static String words(int count, IntFunction<String> word) {
    return IntStream.range(0, count).mapToObj(word).collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @ValueSource(strings = {"lists", "sorted-sets", "streams", "consumer-groups"})
  void repliesMatchTheRecordedRedisTranscripts(String family) throws IOException {
    List<String> lines;
    try (InputStream in = getClass().getResourceAsStream("/transcripts/" + family + ".txt")) {
      String text = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      lines = text.lines().filter(line -> line.contains(" => ")).toList();
    }
    assertThat(lines).hasSizeGreaterThan(50);
    for (String line : lines) {
      String command = line.substring(0, line.indexOf(" => "));
      assertThat(command + " => " + run(command)).isEqualTo(line);
    }
  }

  @Test
  void resp3HasPairsDoublesAndMaps() {
    run("ZADD z 1 a 2.5 b 3 c");
    run("XADD s 1 f v");

    assertThat(resp3("ZRANGE z 0 0 WITHSCORES")).isEqualTo("*1 *2 $1 a ,1 ");
    assertThat(resp3("ZPOPMIN z")).isEqualTo("*2 $1 a ,1 ");
    assertThat(resp3("ZPOPMIN z 1")).isEqualTo("*1 *2 $1 b ,2.5 ");
    assertThat(resp3("BZPOPMIN z 0")).isEqualTo("*3 $1 z $1 c ,3 ");
    assertThat(resp3("XREAD STREAMS s 0")).isEqualTo("%1 $1 s *1 *2 $3 1-0 *2 $1 f $1 v ");
  }

  private String resp3(String line) {
    return RespEncoder.encode(RespVersion.RESP3, redis.run(line))
        .toStringUtf8()
        .replace("\r\n", " ");
  }

  @Test
  void aListOfManyPagesIsChangedThroughColdCaches() {
    run("RPUSH l " + words(3000, i -> i % 1000 < 998 ? "element-" + i : "mark"));
    run("RPUSH other " + words(1000, i -> "element-" + i));

    assertThat(runCold("LPOS l mark RANK -2 COUNT 3")).isEqualTo("[:2998, :1999, :1998]");
    assertThat(runCold("LREM l 5 mark")).isEqualTo(":5");
    assertThat(runCold("LINSERT l AFTER element-1500 new")).isEqualTo(":2996");
    assertThat(runCold("LMOVE l other RIGHT LEFT")).isEqualTo("mark");
    assertThat(runCold("LRANGE other 0 1")).isEqualTo("[mark, element-0]");
    assertThat(runCold("LTRIM l 1498 -1495")).isEqualTo("+OK");
    assertThat(runCold("RPOP l 9")).isEqualTo("[element-1501, new, element-1500]");
    run("DEL other");
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void sortedSetsOfManyPagesAreCombinedThroughColdCaches() {
    run("ZADD all " + words(2000, i -> i + " member-" + i));
    run("ZADD even " + words(1000, i -> "1 member-" + 2 * i));
    run("SADD third " + words(700, i -> "member-" + 3 * i));

    assertThat(runCold("ZINTERSTORE sixth 3 all even third")).isEqualTo(":334");
    assertThat(runCold("ZRANGE sixth (1994 +inf BYSCORE WITHSCORES"))
        .isEqualTo("[member-1998, 2000]");
    assertThat(runCold("ZINTERCARD 2 all third LIMIT 500")).isEqualTo(":500");
    assertThat(runCold("ZDIFFSTORE rest 3 all even third")).isEqualTo(":667");
    assertThat(runCold("ZADD all GT CH 5000 member-7 0 member-1500")).isEqualTo(":1");
    assertThat(runCold("ZREMRANGEBYSCORE all (100 1900")).isEqualTo(":1800");
    assertThat(runCold("ZREVRANGEBYSCORE all +inf 0 LIMIT 99 2"))
        .isEqualTo("[member-1901, member-100]");
  }

  @Test
  void approximateTrimmingRemovesWholeBlocks() {
    redis.pipeline(
        IntStream.rangeClosed(1, 1000)
            .mapToObj(i -> "XADD s " + i + " f v")
            .toArray(String[]::new));

    assertThat(runCold("XTRIM s MAXLEN 666")).isEqualTo(":334");
    assertThat(runCold("XTRIM s MAXLEN ~ 444")).isEqualTo(":166");
    assertThat(runCold("XTRIM s MINID ~ 950 LIMIT 250")).isEqualTo(":200");
    assertThat(runCold("XRANGE s - + COUNT 1")).isEqualTo("[[701-0, [f, v]]]");
    assertThat(runCold("XINFO STREAM s"))
        .contains("length, :300", "entries-added, :1000", "last-entry, [1000-0, [f, v]]");
    assertThat(runCold("XTRIM s MAXLEN ~ 0")).isEqualTo(":300");
  }

  @Test
  void newIdsHaveTheGroupsTime() {
    assertThat(ReplyText.of(redis.pipeline("XADD s * f v", "XADD s * f v")))
        .containsExactly(redis.now() + "-0", redis.now() + "-1");
  }

  @Test
  void aCommandThatExceedsALimitNamesTheLimitAndHasNoEffect() {
    redis.limitCommandMemory(16 << 20);
    String large = "x".repeat(RedisFixture.MAX_VALUE_BYTES + 1);
    run("ZADD z 1 a");

    for (Reply reply :
        List.of(
            redis.call("RPUSH", "l", "small", large),
            redis.call("ZADD", "z", "2", "small", "3", large),
            redis.call("XADD", "s", "*", "field", large))) {
      assertThat(ReplyText.of(reply)).startsWith("-ERR").contains("limits.value-bytes");
    }
    assertThat(run("ZRANDMEMBER z -2000000")).contains("16 MiB", "-Xmx");
    assertThat(run("EXISTS l s")).isEqualTo(":0");
    assertThat(run("ZCARD z")).isEqualTo(":1");
  }
}
