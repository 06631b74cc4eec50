package dev.flotilla.raft.env;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.env.NodeMemory.Account;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class NodeMemoryTest {
  private static final int MIB = 1 << 20;

  private final NodeMemory memory = new NodeMemory(0);

  /** Reserves for one holder until that is refused, and returns what it got. */
  private long fill(Account account, int bytes) {
    long held = 0;
    while (memory.tryReserve(account, bytes)) {
      held += bytes;
    }
    return held;
  }

  @Test
  void theLargestEntryCanBeReplicatedWhenClientAccountsAreFull() {
    for (Account account : List.of(Account.REQUESTS, Account.WAITING_READS, Account.RESERVATIONS)) {
      fill(account, 20 << 10);
      fill(account, 300);
    }
    for (Account account : List.of(Account.PEERS_IN, Account.PEERS_OUT)) {
      assertThat(memory.tryReserve(account, 7 * MIB)).isTrue();
      assertThat(memory.tryReserve(account, 100)).as("a heartbeat").isTrue();
      memory.release(account, 7 * MIB + 100);
    }
    assertThat(memory.tryReserve(Account.SNAPSHOTS, MIB)).isTrue();
  }

  @Test
  void fullQueuesStillTakeHeartbeatsAndStayWithinTheOverdraft() {
    fill(Account.PEERS_OUT, MIB);
    assertThat(fill(Account.REQUESTS, 300)).isPositive();
    assertThat(fill(Account.PEERS_IN, 100)).isPositive();

    assertThat(Arrays.stream(Account.values()).mapToLong(memory::used).sum())
        .isLessThanOrEqualTo(memory.queueLimit() + NodeMemory.OVERDRAFT_BYTES);
  }

  @ParameterizedTest
  @ValueSource(ints = {1 << 10, MIB})
  void aStalledPeerHoldsAtMostHalfOfTheQueueMemory(int messageBytes) {
    long held = 0;
    while (memory.tryReserve(Account.PEERS_OUT, messageBytes, held)) {
      held += messageBytes;
    }
    assertThat(held).isEqualTo(memory.queueLimit() / 2);
  }
}
