package dev.flotilla.redis.keys;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RandomKeyTest {
  private int lists;

  private List<String> picks(Stream<String> names, int count) {
    NavigableSet<String> all = names.collect(Collectors.toCollection(TreeSet::new));
    RandomKey.Lister keys =
        (prefix, from, limit) -> {
          lists++;
          String start = prefix.toString(ISO_8859_1);
          return all.tailSet(from.toString(ISO_8859_1), true).stream()
              .takeWhile(name -> name.startsWith(start))
              .limit(limit)
              .map(name -> ByteString.copyFrom(name, ISO_8859_1))
              .toList();
        };
    SplittableRandom random = new SplittableRandom(1);
    List<String> picks =
        Stream.generate(() -> new RandomKey(keys, random).pick().toString(ISO_8859_1))
            .limit(count)
            .toList();
    assertThat(all.containsAll(picks)).isTrue();
    return picks;
  }

  @Test
  void numberedKeysAreDrawnEvenlyWithFewLists() {
    List<String> picks =
        picks(IntStream.range(0, 100_000).mapToObj(i -> "shop:user:" + (100_000 + i)), 500);

    assertThat(new TreeSet<>(picks)).hasSizeGreaterThan(490);
    assertThat(
            picks.stream()
                .collect(Collectors.groupingBy(name -> name.charAt(11), Collectors.counting()))
                .values())
        .hasSize(10)
        .allMatch(count -> count > 25 && count < 75);
    assertThat(lists / picks.size()).isLessThan(30);
  }

  @Test
  void prefixesOfOtherKeysAndTheHighestBytesHaveAChance() {
    Stream<String> many =
        IntStream.range(0, 600).mapToObj(i -> (i % 2 == 0 ? "a" : "\u00ff\u00ff") + i);

    assertThat(picks(Stream.concat(Stream.of("", "a", "b", "\u00ff\u00ff"), many), 1500))
        .contains("", "a", "b", "\u00ff\u00ff", "a2", "\u00ff\u00ff9");
  }

  @Test
  void keysThatBranchAtEachByteCostABoundedNumberOfLists() {
    var _ = picks(IntStream.range(1, 2000).mapToObj("a"::repeat), 1);

    assertThat(lists).isLessThan(150);
  }

  @Test
  void randomkeyInAMultiSeesTheMultisEarlierWrites() {
    RedisFixture redis = new RedisFixture();
    String names = IntStream.range(0, 600).mapToObj(i -> " k" + i).collect(Collectors.joining());
    redis.run("MSET" + names.replaceAll("\\d+", "$0 1"));
    assertThat(ReplyText.of(redis.run("RANDOMKEY"))).matches("k\\d+");

    List<Reply> replies =
        redis.pipeline("MULTI", "DEL" + names, "RANDOMKEY", "SET new 1", "RANDOMKEY", "EXEC");

    assertThat(ReplyText.of(replies.getLast())).isEqualTo("[:600, nil, +OK, new]");
  }
}
