package dev.flotilla.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

/** Uses a simulated clock that advances only when the loop waits. */
class LoadLoopTest {

  private static final long MILLIS = 1_000_000L;
  private static final long SECONDS = 1_000_000_000L;

  private final Stats stats = new Stats();
  private long now = 5 * SECONDS;
  private final long began = now;

  /** Answers each operation a millisecond after it came, but nothing during a stall. */
  private final class StallingDriver implements Driver {
    private record Asked(int connection, LoadOperation operation, long answerAt) {}

    private final int connections;
    private final long stallFrom;
    private final long stallTo;
    private final Deque<Asked> asked = new ArrayDeque<>();

    StallingDriver(int connections, long stallFrom, long stallTo) {
      this.connections = connections;
      this.stallFrom = began + stallFrom;
      this.stallTo = began + stallTo;
    }

    @Override
    public void submit(int connection, LoadOperation operation) {
      long answerAt = now + MILLIS;
      boolean stalled = answerAt >= stallFrom && answerAt < stallTo;
      asked.add(new Asked(connection, operation, stalled ? stallTo : answerAt));
    }

    @Override
    public void poll(long maxWaitNanos, Listener listener) {
      long until = now + maxWaitNanos;
      Asked next = asked.peek();
      if (next == null || next.answerAt() > until) {
        now = until;
        return;
      }
      now = Math.max(now, next.answerAt());
      while (next != null && next.answerAt() <= now) {
        asked.remove();
        listener.onResponse(next.connection(), next.operation(), CheckedAnswer.succeeded(1, 1));
        next = asked.peek();
      }
    }

    @Override
    public void close() {}
  }

  private Histogram run(StallingDriver driver, ArrivalSchedule pace, long lengthNanos)
      throws IOException {
    OperationSource.Factory sets =
        OperationSource.mixed(Mix.SET, Distribution.UNIFORM, new Dataset("k", 10, 8), 1);
    LoadPlan plan = new LoadPlan(_ -> driver, driver.connections, 1, sets, pace, 1, 0, lengthNanos);
    new LoadLoop(plan, 0, driver, stats, () -> now, () -> now - began >= lengthNanos).run();
    return stats.latencies();
  }

  private static ArrivalSchedule fixed(double perSecond, int backlog) {
    return new ArrivalSchedule(perSecond, false, backlog);
  }

  @Test
  void keepsTheRateWhateverTheAnswersTake() throws IOException {
    Histogram latencies = run(new StallingDriver(10, 0, 0), fixed(1_000, 100), 10 * SECONDS);
    assertThat(latencies.getTotalCount()).isCloseTo(10_000L, within(2L));
    assertThat(latencies.getMaxValue() / 1e6).isCloseTo(1.0, within(0.01));
  }

  @Test
  void aStallIsSeenByAllOperationsThatFellDueMeanwhile() throws IOException {
    // One second in ten: a tenth of the operations wait, on average half a second.
    Histogram latencies =
        run(new StallingDriver(1_000, SECONDS, 2 * SECONDS), fixed(1_000, 0), 10 * SECONDS);
    assertThat(latencies.getTotalCount()).isCloseTo(10_000L, within(2L));
    assertThat(latencies.getValueAtPercentile(89) / 1e6).isLessThan(1.1);
    assertThat(latencies.getValueAtPercentile(95) / 1e6).isCloseTo(500, within(10.0));
    assertThat(latencies.getValueAtPercentile(99) / 1e6).isCloseTo(900, within(10.0));
  }

  @Test
  void backloggedOperationsMeasureLatencyFromTheirScheduledTime() throws IOException {
    // Four clients: all but four of the stall's operations wait in the backlog. A closed loop would
    // have seen four slow answers, and a tail of 1 ms at the 99.9th percentile.
    Histogram latencies =
        run(new StallingDriver(4, SECONDS, 2 * SECONDS), fixed(1_000, 10_000), 10 * SECONDS);
    assertThat(latencies.getTotalCount()).isGreaterThan(9_990);
    assertThat(latencies.getValueAtPercentile(95) / 1e6).isGreaterThan(450);
    assertThat(latencies.getValueAtPercentile(99) / 1e6).isGreaterThan(890);
    assertThat(stats.dropped()).isZero();
  }

  @Test
  void aClosedLoopHidesAStallFromTheTailPercentiles() throws IOException {
    Histogram latencies =
        run(new StallingDriver(4, SECONDS, 2 * SECONDS), ArrivalSchedule.CLOSED_LOOP, 10 * SECONDS);

    assertThat(latencies.getMaxValue() / 1e6).isGreaterThan(900);
    assertThat(latencies.getValueAtPercentile(99.9) / 1e6).isLessThan(1.1);
  }

  @Test
  void operationsDroppedFromAFullBacklogAreCounted() throws IOException {
    Histogram latencies =
        run(new StallingDriver(4, SECONDS, 2 * SECONDS), fixed(1_000, 100), 10 * SECONDS);
    assertThat(stats.dropped()).isBetween(880L, 900L);
    assertThat(stats.scheduled()).isCloseTo(10_000L, within(2L));
    assertThat(latencies.getTotalCount() + stats.dropped() + stats.backlogSize())
        .isCloseTo(stats.scheduled(), within(2L));
  }

  @Test
  void overloadKeepsTheBacklogFullAndDropsTheExcess() throws IOException {
    // Two clients at 1 ms per operation complete 2,000 operations per second.
    run(new StallingDriver(2, 0, 0), fixed(3_000, 50), 10 * SECONDS);
    assertThat(stats.dropped()).isCloseTo(10_000L, within(100L));
    assertThat(stats.backlogSize()).isCloseTo(50L, within(3L));
  }

  @Test
  void poissonArrivalsHaveTheRateAskedAndUnevenDistances() {
    SplittableRandom random = new SplittableRandom(4);
    ArrivalSchedule poisson = new ArrivalSchedule(1e6, true, 0);
    double sum = 0;
    double squares = 0;
    int count = 100_000;
    for (int i = 0; i < count; i++) {
      double gap = poisson.nextIntervalNanos(random);
      sum += gap;
      squares += gap * gap;
    }
    double mean = sum / count;
    assertThat(mean).isCloseTo(1_000, within(20.0));
    // The standard deviation of an exponential distribution equals its mean.
    assertThat(Math.sqrt(squares / count - mean * mean)).isCloseTo(1_000, within(30.0));
  }
}
