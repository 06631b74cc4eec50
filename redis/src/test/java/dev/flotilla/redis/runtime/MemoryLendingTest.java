package dev.flotilla.redis.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.PageCache;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A page cache borrows the memory of large commands, and returns it as soon as they need it. */
class MemoryLendingTest {
  private static final long OWN_BYTES = 50_000;
  private static final long LARGE_BYTES = 600_000;
  private static final long LENT_BYTES = LARGE_BYTES / 6;
  private static final long SLACK_BYTES = LARGE_BYTES / 8;
  private static final int PAGE_BYTES = 2_000;

  private final LargeCommandMemory memory = new LargeCommandMemory(LARGE_BYTES);
  private final PageCache cache = new PageCache(() -> OWN_BYTES + memory.lendableBytes());

  @BeforeEach
  void borrow() {
    memory.setReclaimAction(cache::trim);
    fill();
  }

  private void fill() {
    for (int number = 1; number <= 100; number++) {
      cache.put(ByteString.copyFromUtf8("key"), number, ByteString.copyFrom(new byte[PAGE_BYTES]));
    }
  }

  private void assertFullAt(long limit) {
    assertThat(cache.bytes()).isBetween(limit - 2L * PAGE_BYTES, limit);
  }

  @Test
  void aLargeJobTakesTheMemoryBackUntilItEnds() {
    memory.setJobRunning(true);
    assertFullAt(OWN_BYTES);
    fill();
    assertFullAt(OWN_BYTES);

    memory.setJobRunning(false);
    fill();
    assertFullAt(OWN_BYTES + LENT_BYTES);
  }

  @Test
  void connectionsTakeTheMemoryBackOnlyBeyondTheirSlack() {
    memory.addConnectionBytes(SLACK_BYTES);
    assertFullAt(OWN_BYTES + LENT_BYTES);
    memory.addConnectionBytes(1);
    assertFullAt(OWN_BYTES);
  }
}
