package dev.flotilla.simulation.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.memory.MemoryPlan;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Waiting for memory cannot deadlock. {@code -Dmemory.seeds=N} tries more schedules. */
final class MemoryWaitTest {
  private static final int SEEDS = Integer.getInteger("memory.seeds", 6);
  private static final long TEN_MINUTES = TimeUnit.MINUTES.toNanos(10);

  /** What a command may receive between two reservations. */
  private static final long READ_BYTES = 2 << 20;

  @ParameterizedTest(name = "a heap of {0} MiB")
  @ValueSource(ints = {185, 371})
  void everyClientFinishesWithinThePoolAndLeavesNothing(int heapMebibytes) {
    MemoryPlan plan = MemoryPlan.forHeap((long) heapMebibytes << 20);
    List<CrowdedPool> runs =
        LongStream.range(0, SEEDS)
            .mapToObj(seed -> new CrowdedPool(plan, seed, /* takesTurns= */ true).run(TEN_MINUTES))
            .toList();

    for (CrowdedPool run : runs) {
      String seed = "seed " + runs.indexOf(run);
      assertThat(run.unfinishedClients).as(seed).isZero();
      assertThat(run.peakBytes).as(seed).isLessThanOrEqualTo(plan.poolBytes() + READ_BYTES);
      assertThat(run.usedBytes()).as(seed).isZero();
      assertThat(run.pool.reserve().requests()).as(seed).isZero();
    }
    assertThat(runs).as("input waits").anyMatch(run -> run.waitsForInput > 0);
    assertThat(runs).as("a job runs again").anyMatch(run -> run.repeatedJobs > 0);
    assertThat(runs).as("a read runs again").anyMatch(run -> run.repeatedReads > 0);
  }

  @Test
  void clientsDeadlockWhenTurnTakingIsDisabled() {
    CrowdedPool run =
        new CrowdedPool(MemoryPlan.SMALLEST, 0, /* takesTurns= */ false).run(TEN_MINUTES);
    assertThat(run.unfinishedClients).isPositive();
  }
}
