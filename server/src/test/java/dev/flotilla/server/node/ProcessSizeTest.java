package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.server.config.Tuning;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProcessSizeTest {
  private static final long MIB = 1 << 20;

  /** The rows of the manual's table. */
  @ParameterizedTest
  @CsvSource({
    "512, 128, 64, 84",
    "1024, 256, 256, 222",
    "4096, 1024, 1024, 1338",
    "16384, 4096, 1024, 8106",
    "65536, 8192, 1024, 41706"
  })
  void rocksDbGetsMostOfWhatTheJvmLeaves(long memory, long heap, long direct, long cache) {
    RocksDbResources.Options engines = size(memory, heap, direct, 2).rocksDbOptions();
    assertThat(engines.cacheBytes()).isEqualTo(cache * MIB);
    assertThat(engines.memtableBytes()).isLessThanOrEqualTo(engines.cacheBytes() / 2);
  }

  @Test
  void aLargerHeapIsTakenFromRocksDbDownToItsLeast() {
    assertThat(size(4096, 2048, 1024, 2).rocksDbOptions().cacheBytes()).isEqualTo(522 * MIB);
    assertThat(size(1024, 1024, 256, 2).rocksDbOptions().cacheBytes()).isEqualTo(48 * MIB);
  }

  @ParameterizedTest
  @CsvSource({"1, 1, 1, 1", "4, 1, 1, 1", "16, 4, 4, 4", "128, 4, 4, 8"})
  void threadsFollowTheCores(int cores, int loops, int flushes, int compactions) {
    ProcessSize size = size(16384, 4096, 1024, cores);
    assertThat(size.eventLoops(1)).isEqualTo(loops);
    assertThat(size.rocksDbOptions().flushThreads()).isEqualTo(flushes);
    assertThat(size.rocksDbOptions().compactionThreads()).isEqualTo(compactions);
  }

  @ParameterizedTest
  @CsvSource({"128, 2", "128, 64", "256, 8", "1024, 16", "1024, 64", "4096, 32"})
  void theBatchesOfAllApplyThreadsFitAQuarterOfTheHeap(long heap, int cores) {
    int threads = size(4 * heap, heap, 64, cores).applyThreads();
    assertThat(threads * RocksDbEngine.maxBatchBytes(heap * MIB, cores))
        .isLessThanOrEqualTo(heap * MIB / 4);
  }

  @Test
  void logCountsTheThreadsOfAllNodesInTheProcess() {
    assertThat(size(1024, 256, 256, 4).describeNodes(3)).contains("event-loops=3 apply-threads=12");
  }

  @Test
  void aProcessWithoutTheSettingStaysSmallOnAnyMachine() {
    ProcessSize size = size(0, 1024, 0, 64);
    assertThat(size.rocksDbOptions()).isEqualTo(RocksDbResources.Options.DEFAULT);
    assertThat(size.eventLoops(1)).isEqualTo(1);
    assertThat(size.eventLoops(9)).isEqualTo(9);
  }

  @Test
  void theQueuesOfTwoGroupsFitIntoTheSmallestHeap() {
    long heap = 128 * MIB;
    var node = Tuning.DEFAULT.nodeLimits(heap);
    var raft = Tuning.DEFAULT.raft(heap);
    long group = raft.maxUncommittedBytes() + raft.maxCachedBytes();
    assertThat(2 * node.maxQueuedBytes() + node.maxPeerBytes() + 2 * group).isEqualTo(68 * MIB);
    assertThat(Tuning.DEFAULT.raft(247 * MIB)).isEqualTo(Tuning.DEFAULT.raft());
  }

  /** Under a bulk load, a node with three groups holds about 50 MiB besides its caches. */
  @Test
  void theCachesOfTheSmallestHeapLeaveRoomInTheOldGeneration() {
    long heap = 124 * MIB;

    assertThat(2 * ProcessSize.cacheBytes(heap) + 50 * MIB).isLessThan(heap * 2 / 3);
    assertThat(ProcessSize.cacheBytes(248 * MIB)).isEqualTo(62 * MIB);
  }

  private static ProcessSize size(long memory, long heap, long direct, int cores) {
    return new ProcessSize(memory * MIB, "a test", heap * MIB, direct * MIB, 0, cores);
  }
}
