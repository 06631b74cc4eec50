package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class ValueRingTest {
  private static final int BYTES = 1 << 20;

  private long allocatedBytes;
  private final ValueRing ring =
      new ValueRing(
          BYTES,
          bytes -> {
            allocatedBytes += bytes;
            return ByteBuffer.allocateDirect(bytes);
          });

  @Test
  void theNewestValuesAreKeptWholeInTheSameMemory() {
    SplittableRandom random = new SplittableRandom(1);
    SequencedMap<Long, ByteString> added = new LinkedHashMap<>();
    for (int i = 0; i < 200; i++) {
      byte[] bytes = new byte[random.nextInt(random.nextBoolean() ? 3 : BYTES / 2)];
      random.nextBytes(bytes);
      ByteString value = ByteString.copyFrom(bytes);
      added.putLast(ring.add(value), value);

      long newerBytes = 0;
      for (var entry : added.reversed().entrySet()) {
        newerBytes += entry.getValue().size();
        ByteString kept = ring.get(entry.getKey());
        assertThat(kept == null ? newerBytes > BYTES : kept.equals(entry.getValue())).isTrue();
      }
    }

    assertThat(ring.get(added.firstEntry().getKey())).isNull();
    assertThat(allocatedBytes).isLessThan(2L * BYTES);
  }

  @Test
  void anUnusedRingHasNoValueAndTakesNoMemory() {
    assertThat(ring.get(0)).isNull();
    assertThat(allocatedBytes).isZero();
  }
}
