package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ChangeBufferTest {
  private record Change(
      long index, ByteString key, long revision, @Nullable ByteString value, int tag) {}

  private final Random random = new Random(1);
  private final ChangeBuffer buffer = new ChangeBuffer();

  @Test
  void matchesAListModelWhileGrowingAndWrappingAround() {
    List<Change> model = new ArrayList<>();
    for (int step = 0; step < 5_000; step++) {
      Change change =
          new Change(
              step / 3, bytes(40), step, random.nextBoolean() ? bytes(200) : null, step % 256);
      buffer.add(change.index, change.key, change.revision, change.value, change.tag);
      model.add(change);
      while (buffer.bytes() > step) {
        assertThat(buffer.removeFirst()).isEqualTo(model.removeFirst().index);
      }
      if (random.nextInt(20) == 0) {
        buffer.truncateFrom(change.index);
        model.removeIf(each -> each.index == change.index);
      }
      long from = change.index - random.nextInt(30);
      assertThat(since(from)).isEqualTo(model.stream().filter(each -> each.index >= from).toList());
    }
  }

  private List<Change> since(long index) {
    List<Change> changes = new ArrayList<>();
    for (long at = buffer.find(index); at < buffer.end(); at = buffer.next(at)) {
      changes.add(
          new Change(
              buffer.index(at),
              buffer.key(at),
              buffer.revision(at),
              buffer.value(at),
              buffer.tag(at)));
    }
    return changes;
  }

  private ByteString bytes(int bound) {
    byte[] bytes = new byte[random.nextInt(bound)];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
