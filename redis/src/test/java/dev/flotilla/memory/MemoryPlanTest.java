package dev.flotilla.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the plan of every size of process, in steps of 16 MiB from 512 MiB to 64 GiB. */
final class MemoryPlanTest {
  private static final long MIB = 1 << 20;

  /** What thousands of waiting writes and the connections to the nodes need beside the accounts. */
  private static final long SPARE_DIRECT_BYTES = 4 * MIB;

  /** The sizes that the start script gives a balancer; see {@code StartScriptMemoryTest}. */
  private record Size(long memory) {
    /** The serial collector's heap, without the survivor space that is always empty. */
    MemoryPlan plan() {
      return MemoryPlan.forHeap(Math.min(memory * 3 / 8, 2048 * MIB) / 30 * 29);
    }

    long directBytes() {
      return Math.min(memory / 4, 1024 * MIB);
    }
  }

  private static Stream<Size> sizes() {
    return LongStream.rangeClosed(512 / 16, 64 * 1024 / 16)
        .mapToObj(steps -> new Size(steps * 16 * MIB));
  }

  private static long sumOfCacheMinimums(MemoryPlan plan) {
    return Stream.of(Account.values())
        .filter(account -> account.kind == Account.Kind.CACHE)
        .mapToLong(plan::minimum)
        .sum();
  }

  @Test
  void aFullPoolFitsTheHeapWithRoomForGarbage() {
    assertThat(sizes().map(Size::plan))
        .allMatch(plan ->
            MemoryPlan.FIXED_BYTES + plan.poolBytes() + sumOfCacheMinimums(plan)
                <= plan.heapBytes() / 16 * 15);
  }

  @Test
  void fullCachesFitTheOldGeneration() {
    assertThat(sizes().map(Size::plan))
        .allMatch(plan -> MemoryPlan.FIXED_BYTES + plan.cacheBytes() <= plan.heapBytes() / 3 * 2);
  }

  @Test
  void theAccountsFitTheDirectMemory() {
    assertThat(sizes())
        .allMatch(size -> size.plan().directBytes() + SPARE_DIRECT_BYTES <= size.directBytes());
  }

  /** A command as it is sent may have a third of the heap. */
  @Test
  void theLargestInputFitsBesideAllThatMayWaitForIt() {
    assertThat(sizes().map(Size::plan))
        .allMatch(
            plan -> plan.limit(Account.REQUESTS) + plan.heapBytes() / 3 <= plan.transientBytes());
  }

  @Test
  void eachDocumentedLimitCanBeReachedAlone() {
    assertThat(sizes().map(Size::plan))
        .allMatch(plan ->
            Stream.of(
                    Account.REQUESTS,
                    Account.LARGE,
                    Account.RANGES,
                    Account.WATCHES,
                    Account.SUBSCRIPTIONS,
                    Account.EVENTS)
                .allMatch(
                    account -> new MemoryPool(plan).open(account).tryAdd(plan.limit(account))));
  }
}
