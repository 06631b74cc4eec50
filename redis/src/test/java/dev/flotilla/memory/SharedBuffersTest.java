package dev.flotilla.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SharedBuffersTest {
  private final MemoryPool pool = new MemoryPool(MemoryPlan.SMALLEST);
  private final SharedBuffers<byte[]> buffers = new SharedBuffers<>(pool, bytes -> bytes.length);

  @Test
  void anEventIsEncodedAndCountedOnceUntilItsLastReceiverIsDone() {
    var first = buffers.retain("event", "a", () -> new byte[1_000]);
    var second = buffers.retain("event", "b", () -> new byte[1_000]);
    assertThat(second.content).isSameAs(first.content);
    first.close();
    assertThat(pool.usedBytes(Account.EVENTS)).isEqualTo(1_000);
    second.close();
    assertThat(pool.usedBytes(Account.EVENTS)).isZero();
  }

  @Test
  void aFullAccountRefusesNewBuffersButSharesExistingOnes() {
    byte[] known = buffers.retain("known", null, () -> new byte[1_000]).content;
    pool.open(Account.EVENTS).resize(pool.freeBytes(Account.EVENTS));
    assertThat(buffers.tryRetain("new", new byte[1])).isNull();
    assertThat(buffers.tryRetain("known", known)).isNotNull();
  }
}
