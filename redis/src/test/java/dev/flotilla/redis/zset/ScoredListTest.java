package dev.flotilla.redis.zset;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ScoredListTest {
  private final ScoredList list = new ScoredList();

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 17, 1_000, 5_001})
  void mergesFiltersAndSortsLikeAMap(int members) {
    Random random = new Random(members);
    Map<ByteString, Double> expected = new HashMap<>();
    for (int i = 0; i < members; i++) {
      byte[] name =
          new byte[random.nextInt(100) == 0 ? random.nextInt(100_000) : random.nextInt(3)];
      random.nextBytes(name);
      double score = random.nextInt(10);
      list.append(ByteString.copyFrom(name), score);
      // Subtraction gives another result if the scores are combined in another order.
      expected.merge(ByteString.copyFrom(name), score, (soFar, next) -> next - soFar);
    }

    list.mergeDuplicates((soFar, next) -> next - soFar);
    list.removeIndexes(index -> list.get(index).score() == 5);
    list.sortByScore();

    assertThat(List.copyOf(list))
        .isEqualTo(
            expected.entrySet().stream()
                .map(entry -> new Scored(entry.getKey(), entry.getValue()))
                .filter(scored -> scored.score() != 5)
                .sorted(
                    Comparator.comparingDouble(Scored::score)
                        .thenComparing(
                            Scored::member, ByteString.unsignedLexicographicalComparator()))
                .toList());
  }

  @Test
  void aLargeMemberIsNotCopied() {
    ByteString member = ByteString.copyFrom(new byte[1_000]);
    list.append(member, 1);
    assertThat(list.getFirst().member()).isSameAs(member);
  }

  @Test
  void negativeZeroSortsLikeZero() {
    list.append(ByteString.copyFromUtf8("b"), -0.0);
    list.append(ByteString.copyFromUtf8("a"), 0.0);
    list.sortByScore();
    assertThat(list).extracting(scored -> scored.member().toStringUtf8()).containsExactly("a", "b");
  }
}
