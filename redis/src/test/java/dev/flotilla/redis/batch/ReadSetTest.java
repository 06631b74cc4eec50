package dev.flotilla.redis.batch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.tree.PageCache;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReadSetTest {
  private final ReadSet reads = new ReadSet(new PageCache(0));

  private static ByteString name(int number) {
    return ByteString.copyFromUtf8("k%04d".formatted(number));
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 1_000})
  void aRangeHasItsKeysIncludingThoseAddedAfterAnEarlierLookup(int count) {
    IntStream.range(0, count).forEach(i -> reads.key(name(2 * i)));
    KeyInterval range = new KeyInterval(name(2), name(6));
    assertThat(reads.keysIn(range)).map(key -> key.name).containsExactly(name(2), name(4));

    reads.key(name(5));

    assertThat(reads.keysIn(range)).map(key -> key.name).containsExactly(name(2), name(4), name(5));
    assertThat(reads.keysIn(new KeyInterval(name(6), null))).hasSize(count - 3);
  }
}
