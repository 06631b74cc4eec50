package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.kv.engine.CachePool;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.NodeMemory.Account;
import dev.flotilla.server.config.ClusterConfig;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CacheBudgetTest {
  private static final int BUDGET = 64 << 20;

  private static ClusterConfig.Group group(int id) {
    return new ClusterConfig.Group(id, "g" + id, GroupKind.KV, 1, List.of(1));
  }

  @Test
  void laterReplicasStayWithinTheHeapAndGiveTheirPartBack() {
    CacheBudget budget = new CacheBudget(BUDGET, NodeMemory.unlimited());
    budget.register(1, group(1));
    assertThat(budget.allocate(1, group(1))).isEqualTo(BUDGET);
    int first = budget.allocate(1, group(2));
    long all = BUDGET + first;
    for (int id = 3; id <= 12; id++) {
      all += budget.allocate(1, group(id));
    }
    assertThat(all).isLessThanOrEqualTo(BUDGET + BUDGET / 2);

    IntStream.rangeClosed(2, 12).forEach(id -> budget.release(1, id));
    assertThat(budget.allocate(1, group(13))).isEqualTo(first);
  }

  @Test
  void theCacheOfADeletedInitialReplicaStaysCountedUntilAnotherUsesIt() {
    NodeMemory memory = NodeMemory.unlimited();
    CacheBudget budget = new CacheBudget(BUDGET, memory);
    budget.register(1, group(1));
    budget.release(1, 1);
    assertThat(memory.used(Account.CACHES)).isEqualTo(BUDGET);

    assertThat(budget.writeBackShare(1, group(2))).isInstanceOf(CachePool.Member.class);
    budget.release(1, 2);

    assertThat(memory.used(Account.CACHES)).isEqualTo(BUDGET);
  }
}
