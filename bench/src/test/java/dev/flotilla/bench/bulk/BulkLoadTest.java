package dev.flotilla.bench.bulk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BulkLoadTest {
  private static final BulkKeys KEYS = new BulkKeys(100);

  @Test
  void everyKeyIsWrittenAndAFailedBatchIsRepeated() throws Exception {
    Set<Integer> written = ConcurrentHashMap.newKeySet();
    AtomicBoolean hasFailed = new AtomicBoolean();
    BulkLoader loader =
        new BulkLoader((first, end) -> {
          if (!hasFailed.getAndSet(true)) {
            return false;
          }
          IntStream.range(first, end).forEach(written::add);
          return true;
        });

    assertThat(loader.load(10, 3_456)).isEqualTo(1);
    assertThat(written).hasSize(3_446).contains(10, 3_455);
  }

  @Test
  void aBrokenConnectionEndsTheLoad() {
    BulkLoader loader =
        new BulkLoader((_, _) -> {
          throw new IOException("connection reset");
        });

    assertThatThrownBy(() -> loader.load(0, 1_000_000)).hasMessageContaining("connection reset");
  }

  @Test
  void valuesAreDeterministicPerKey() {
    assertThat(KEYS.value(7))
        .hasSize(100)
        .isEqualTo(new BulkKeys(100).value(7))
        .isNotEqualTo(KEYS.value(8));
  }
}
