package dev.flotilla.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.fake.FakeFormService;
import dev.flotilla.bench.protocol.FormProtocol;
import dev.flotilla.bench.protocol.SocketDriver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
class LoadRunTest {

  private static final long MILLIS = 1_000_000L;

  private final Dataset data = new Dataset("bench-", 200, 32);
  private final List<LoadRun.Tick> ticks = new ArrayList<>();
  private final LoadRun run = new LoadRun(ticks::add, System::nanoTime);
  private FakeFormService service;

  @BeforeEach
  void start() throws IOException {
    service = new FakeFormService(3);
  }

  @AfterEach
  void stop() throws IOException {
    service.close();
  }

  private Driver open(int connections) {
    return new SocketDriver<>(
        service.address(), connections, new FormProtocol("x"), 5_000 * MILLIS);
  }

  private void load(int threads, long timeoutMillis) throws IOException, InterruptedException {
    run.load(this::open, threads, OperationSource.everyKey(data, 1), timeoutMillis * MILLIS);
  }

  private LoadResult run(Mix mix) throws IOException, InterruptedException {
    return run.run(
        new LoadPlan(
            this::open,
            5,
            2,
            OperationSource.mixed(mix, Distribution.UNIFORM, data, 1),
            ArrivalSchedule.CLOSED_LOOP,
            1,
            100 * MILLIS,
            300 * MILLIS));
  }

  @Test
  void measuresSets() throws Exception {
    LoadResult result = run(Mix.SET);

    assertThat(result.stats().successes()).isPositive();
    assertThat(result.stats().failures()).isEmpty();
    assertThat(result.stats().latencies().getMinValue()).isPositive();
    assertThat(result.stats().successesByGroup().keySet()).containsExactly(1, 2, 3);
    assertThat(result.clientCpuNanos()).isPositive();
    assertThat(ticks)
        .extracting(LoadRun.Tick::phase)
        .containsOnly(LoadRun.Phase.WARM_UP, LoadRun.Phase.MEASURE);
  }

  @Test
  void readsFindEveryKeyThatWasLoaded() throws Exception {
    load(2, 50_000);
    assertThat(service.size()).isEqualTo(200);
    LoadResult result = run(Mix.GET);
    assertThat(result.stats().successes()).isPositive();
    assertThat(result.stats().failures()).isEmpty();
  }

  @Test
  void aFailedSetOfTheLoadIsTriedAgain() throws Exception {
    AtomicInteger requests = new AtomicInteger();
    service.intercept((request, fake) ->
        requests.incrementAndGet() % 3 == 0
            ? FakeFormService.refuse(503, "NO_LEADER", "not_applied")
            : fake.serve(request));
    load(1, 50_000);
    assertThat(service.size()).isEqualTo(200);
  }

  @Test
  void aLoadThatDoesNotEndFailsAndSaysWhy() {
    AtomicInteger requests = new AtomicInteger();
    service.intercept((_, _) -> {
      requests.incrementAndGet();
      return FakeFormService.refuse(503, "NO_LEADER", "not_applied");
    });
    // The clock jumps past the timeout at the first retry, so a refusal has been recorded by then.
    LoadRun hasty =
        new LoadRun(
            ticks::add, () -> System.nanoTime() + (requests.get() > 200 ? 60_000 * MILLIS : 0));
    assertThatThrownBy(
            () -> hasty.load(this::open, 1, OperationSource.everyKey(data, 1), 50_000 * MILLIS))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("NO_LEADER");
  }

  @Test
  void failuresAreCountedByCodeAndNotAmongTheOperations() throws Exception {
    service.intercept((_, _) -> FakeFormService.refuse(429, "OVERLOADED", "not_applied"));
    LoadResult result = run(Mix.SET);
    assertThat(result.stats().successes()).isZero();
    assertThat(result.stats().failures().keySet()).containsExactly("OVERLOADED");
    assertThat(result.stats().failureCount()).isPositive();
  }

  @Test
  void aMissingKeyIsAMismatch() throws Exception {
    assertThat(run(Mix.GET).stats().failures().keySet()).containsExactly("MISMATCH");
  }

  @Test
  void aDriverThatFailsToOpenFailsTheRun() {
    assertThatThrownBy(() ->
            run.load(
                _ -> {
                  throw new IOException("no driver today");
                },
                1,
                OperationSource.everyKey(data, 1)))
        .hasMessageContaining("no driver today");
  }
}
