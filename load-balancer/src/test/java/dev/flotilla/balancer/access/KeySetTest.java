package dev.flotilla.balancer.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class KeySetTest {
  @Test
  void adjacentIntervalsAreMerged() {
    KeySet set = new KeySet(List.of(interval("a", "c"), interval("c", "e")));
    assertThat(set.containsAll(interval("b", "d"))).isTrue();
    assertThat(set.containsAll(interval("b", "f"))).isFalse();
  }

  @Test
  void onlyAnUnboundedSetContainsAllKeys() {
    assertThat(KeySet.ALL.containsAll(KeyInterval.ALL)).isTrue();
    assertThat(new KeySet(List.of(interval("a", "z"))).containsAll(KeyInterval.ALL)).isFalse();
    assertThat(KeySet.NONE.containsAll(interval("a", "b"))).isFalse();
  }

  /** Compares the set with a naive implementation, using single-letter keys. */
  @Test
  void aSetIsTheUnionOfItsIntervals() {
    SplittableRandom random = new SplittableRandom(20);
    for (int round = 0; round < 2_000; round++) {
      List<KeyInterval> parts = new ArrayList<>();
      for (int i = random.nextInt(5); i > 0; i--) {
        parts.add(anyInterval(random));
      }
      KeySet set = new KeySet(parts);
      for (char letter = 'a'; letter <= 'i'; letter++) {
        ByteString key = key(letter);
        assertThat(set.contains(key)).isEqualTo(parts.stream().anyMatch(p -> p.contains(key)));
      }
      KeyInterval wanted = anyInterval(random);
      boolean all = !wanted.isEmpty();
      for (char letter = 'a'; letter <= 'i'; letter++) {
        all &= !wanted.contains(key(letter)) || set.contains(key(letter));
      }
      if (!wanted.isEmpty()) {
        assertThat(set.containsAll(wanted)).as("%s in %s", wanted, parts).isEqualTo(all);
      }
    }
  }

  private static KeyInterval anyInterval(SplittableRandom random) {
    return new KeyInterval(
        key((char) random.nextInt('a', 'j')), key((char) random.nextInt('a', 'j')));
  }

  private static ByteString key(char letter) {
    return ByteString.copyFromUtf8(String.valueOf(letter));
  }

  private static KeyInterval interval(String from, String to) {
    return new KeyInterval(ByteString.copyFromUtf8(from), ByteString.copyFromUtf8(to));
  }
}
