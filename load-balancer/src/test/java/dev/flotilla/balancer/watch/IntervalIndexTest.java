package dev.flotilla.balancer.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class IntervalIndexTest {
  private final SplittableRandom random = new SplittableRandom(7);

  private ByteString randomKey() {
    byte[] bytes = new byte[1 + random.nextInt(2)];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) (random.nextInt(8) * 36);
    }
    return ByteString.copyFrom(bytes);
  }

  private KeyInterval randomInterval() {
    return switch (random.nextInt(4)) {
      case 0 -> KeyInterval.of(randomKey(), ByteString.EMPTY);
      case 1 -> KeyInterval.of(randomKey(), KeyInterval.UNBOUNDED);
      default -> KeyInterval.of(randomKey(), randomKey());
    };
  }

  @Test
  void findReturnsExactlyTheIntervalsThatContainTheKey() {
    IntervalIndex<KeyInterval> index = new IntervalIndex<>(random);
    List<KeyInterval> all = new ArrayList<>();
    for (int step = 0; step < 5_000; step++) {
      KeyInterval interval = randomInterval();
      if (index.get(interval) == null) {
        assertThat(all).doesNotContain(interval);
        index.add(interval, interval);
        all.add(interval);
      }
      if (all.size() > 100 || random.nextInt(3) == 0) {
        index.remove(all.remove(random.nextInt(all.size())));
      }
      ByteString key = randomKey();
      List<KeyInterval> found = new ArrayList<>();
      index.find(key, found::add);

      assertThat(found)
          .containsExactlyInAnyOrderElementsOf(
              all.stream().filter(each -> each.contains(key)).toList());
    }
  }
}
