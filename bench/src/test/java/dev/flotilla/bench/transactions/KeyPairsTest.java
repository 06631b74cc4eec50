package dev.flotilla.bench.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class KeyPairsTest {
  private final KeyPairs pairs = new KeyPairs(9, key -> 10 + key % 3);
  private final SplittableRandom random = new SplittableRandom(1);

  @Test
  void everyPairOfDifferentKeysInOneGroupOccurs() {
    assertThat(Stream.generate(() -> pairs.inOneGroup(random)).limit(2_000).distinct())
        .hasSize(9 * 2)
        .allMatch(pair -> pair.first() != pair.second() && pair.first() % 3 == pair.second() % 3);
  }

  @Test
  void everyPairOfKeysInTwoGroupsOccurs() {
    assertThat(Stream.generate(() -> pairs.inTwoGroups(random)).limit(2_000).distinct())
        .hasSize(9 * 6)
        .allMatch(pair -> pair.first() % 3 != pair.second() % 3);
  }

  @Test
  void keysThatCannotFormBothKindsOfPairAreRefused() {
    assertThatIllegalArgumentException().isThrownBy(() -> new KeyPairs(9, _ -> 1));
    assertThatIllegalArgumentException().isThrownBy(() -> new KeyPairs(3, key -> key % 2));
  }
}
