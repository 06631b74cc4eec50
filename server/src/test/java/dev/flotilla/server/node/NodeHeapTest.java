package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.NodeMemory.Account;
import dev.flotilla.server.config.ClusterConfig;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a node's accounts may hold together fits its heap and its direct memory. */
final class NodeHeapTest {
  private static final long MIB = 1 << 20;

  /** Returns the start script's sizes. The serial collector withholds a thirtieth of the heap. */
  private static ProcessSize size(long mib) {
    long heap = Math.min(mib / 4, 8_192) * MIB / 30 * 29;
    long direct = Math.min(mib < 1_024 ? mib / 8 : mib / 4, 1_024) * MIB;
    return new ProcessSize(mib * MIB, "a test", heap, direct, ProcessSize.cacheBytes(heap), 64);
  }

  private static ClusterConfig.Group kv(int id) {
    return new ClusterConfig.Group(id, "g" + id, GroupKind.KV, 1, List.of(1));
  }

  /** Opens the groups, with two keyspaces in place of the metadata's and etcd's. */
  private static CacheBudget start(ProcessSize size, NodeMemory memory, int kvGroups) {
    List<ClusterConfig.Group> groups = new ArrayList<>();
    for (int id = 1; id <= kvGroups + 2; id++) {
      groups.add(
          id <= kvGroups
              ? kv(id)
              : new ClusterConfig.Group(id, "g" + id, GroupKind.MVCC, 1, List.of(1)));
    }
    CacheBudget caches = new CacheBudget(size.cacheBytes(), memory);
    groups.forEach(group -> caches.register(1, group));
    groups.forEach(group -> caches.allocate(1, group));
    return caches;
  }

  private static long heapWithFullQueues(ProcessSize size, NodeMemory memory) {
    return memory.used(Account.CACHES)
        + memory.used(Account.REPLICAS)
        + memory.queueLimit()
        + size.heapBytesOutsidePool();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 12, 128})
  void everythingFitsFrom512MiBTo64GiB(int groups) {
    for (long mib = 512; mib <= 65_536; mib += Long.highestOneBit(mib) / 16) {
      ProcessSize size = size(mib);
      NodeMemory memory = new NodeMemory(size.poolBytes());
      start(size, memory, groups);

      assertThat(heapWithFullQueues(size, memory))
          .as("the heap with %d MiB", mib)
          .isLessThanOrEqualTo(size.heapBytes());
      assertThat(2 * size.networkBufferBytes())
          .as("the direct memory with %d MiB", mib)
          .isLessThanOrEqualTo(size.directBytes() / 2);
    }
  }

  @Test
  void aNodeThatGrowsFromOneGroupToTwelveFitsAndGivesTheMemoryBack() {
    for (long mib = 512; mib <= 65_536; mib *= 2) {
      ProcessSize size = size(mib);
      NodeMemory memory = new NodeMemory(size.poolBytes());
      CacheBudget caches = start(size, memory, 1);
      long queueBytes = memory.queueLimit();

      for (int id = 102; id <= 112; id++) {
        caches.allocate(1, kv(id));
      }
      assertThat(heapWithFullQueues(size, memory)).isLessThanOrEqualTo(size.heapBytes());

      for (int id = 102; id <= 112; id++) {
        caches.release(1, id);
      }
      assertThat(memory.queueLimit()).isEqualTo(queueBytes);
    }
  }

  @Test
  void aNodeWithFewGroupsHasItsWholeCacheBudget() {
    ProcessSize size = size(1_024);
    CacheBudget caches = start(size, new NodeMemory(size.poolBytes()), 3);

    assertThat((long) caches.allocate(1, kv(1))).isEqualTo(size.cacheBytes() * 8 / 26);
  }
}
