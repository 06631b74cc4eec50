package dev.flotilla.redis.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.Holdings;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Reservation;
import org.junit.jupiter.api.Test;

final class ConnectionMemoryTest {
  private static final long REPLY_BYTES = 40 << 20;

  private final MemoryPool pool = new MemoryPool(MemoryPlan.SMALLEST);
  private final ConnectionMemory memory =
      new ConnectionMemory(
          pool, this, new Holdings(), "app", new Reader(pool.open(Account.REQUESTS)), () -> {});

  /** A pool beyond its limit closes the connections that hold the most, such as subscribers. */
  @Test
  void theReplyOfARepeatedReadLeavesRoomForEvents() {
    Reservation others = pool.open(Account.COMMANDS);
    others.resize(others.available());
    assertThat(memory.tryKeepReply(REPLY_BYTES, /* isRetryable= */ true)).isFalse();
    others.resize(0);
    assertThat(memory.mayRetryRead()).isTrue();
    others.resize(others.available());

    assertThat(memory.tryKeepReply(REPLY_BYTES, /* isRetryable= */ true)).isFalse();

    assertThat(pool.open(Account.EVENTS).available()).isPositive();
    others.close();
    assertThat(memory.tryKeepReply(REPLY_BYTES, /* isRetryable= */ true)).isTrue();
  }

  private record Reader(Reservation share) implements ConnectionMemory.Connection {
    @Override
    public long backlogBytes() {
      return 0;
    }

    @Override
    public long commandBytes() {
      return 0;
    }

    @Override
    public long announcedBytes() {
      return 0;
    }

    @Override
    public long retainedBytes() {
      return 0;
    }

    @Override
    public long replyBytes() {
      return REPLY_BYTES;
    }

    @Override
    public void onReserved(long largeInputBytes, long smallBytes) {}
  }
}
