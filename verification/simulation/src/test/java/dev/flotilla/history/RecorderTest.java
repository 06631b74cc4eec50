package dev.flotilla.history;

import static dev.flotilla.history.HistoryBuilder.created;
import static dev.flotilla.history.HistoryBuilder.get;
import static dev.flotilla.history.HistoryBuilder.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RecorderTest {
  private final AtomicLong nanos = new AtomicLong(100);
  private final Recorder recorder = new Recorder(nanos::get, new Recorder.Bounds(8, 5));

  private List<RecordedOperation> operations(String key) {
    return recorder.history().byKey().getOrDefault(key, List.of());
  }

  @Test
  void anOperationLastsFromItsCallToItsAnswer() {
    Recorder.Worker worker = recorder.worker();
    Recorder.Pending pending = worker.begin("k", put("a"));
    nanos.set(250);
    pending.ok(created(1));
    assertThat(operations("k"))
        .containsExactly(
            new RecordedOperation(1, 1, "k", put("a"), 100, 250, new Completion.Ok(created(1))));
  }

  @Test
  void aWorkerGetsANewProcessIdAfterAnIndeterminateOperation() {
    Recorder.Worker worker = recorder.worker();
    Recorder.Worker other = recorder.worker();
    worker.begin("k", put("a")).indeterminate();
    worker.begin("k", put("b")).ok(created(1));
    other.begin("k", put("c")).indeterminate();
    assertThat(operations("k")).extracting(RecordedOperation::process).containsExactly(1, 3, 2);
    assertThat(worker.process()).isEqualTo(3);
  }

  @Test
  void aRefusedRetryLeavesTheOperationIndeterminate() {
    Recorder.Pending retried = recorder.worker().begin("k", put("a"));
    retried.markInDoubt();
    retried.refused();
    assertThat(operations("k"))
        .extracting(RecordedOperation::completion)
        .containsExactly(Completion.INDETERMINATE);
  }

  @Test
  void refusedCommandsAndOpenReadsLeaveNoTrace() {
    recorder.worker().begin("k", put("a")).refused();
    recorder.worker().begin("k", get()).indeterminate();
    recorder.worker().begin("k", get());
    assertThat(operations("k")).isEmpty();
  }

  @Test
  void unfinishedOperationsAreOpen() {
    recorder.worker().begin("k", put("a"));
    assertThat(operations("k"))
        .extracting(RecordedOperation::completion)
        .containsExactly(Completion.INDETERMINATE);
  }

  @Test
  void timestampsAreDistinctWithinOneClockTick() {
    Recorder.Worker worker = recorder.worker();
    worker.begin("k", put("a")).ok(created(1));
    worker.begin("k", get()).ok(new Answer.Found("a", 1));
    List<RecordedOperation> told = operations("k");
    assertThat(told.get(0).returnNanos()).isLessThan(told.get(1).callNanos());
  }

  @Test
  void operationAndWorkerLimitsAreEnforced() {
    Recorder.Worker worker = recorder.worker();
    for (int i = 0; i < 5; i++) {
      worker.begin("k", put("v" + i)).refused();
    }
    assertThat(recorder.remainingCapacity("k")).isZero();
    assertThatThrownBy(() -> worker.begin("k", get())).hasMessageContaining("no room");
    for (int i = 0; i < 7; i++) {
      recorder.worker();
    }
    assertThatThrownBy(recorder::worker).hasMessageContaining("more than 8");
  }

  @Test
  void aWorkerDoesOneThingAtATimeAndEndsItOnce() {
    Recorder.Worker worker = recorder.worker();
    Recorder.Pending pending = worker.begin("k", get());
    assertThatThrownBy(() -> worker.begin("k", get())).hasMessageContaining("busy");
    pending.ok(new Answer.Absent());
    assertThatThrownBy(pending::indeterminate).hasMessageContaining("ended already");
  }

  @Test
  void operationsOfConcurrentThreadsAreAllRecorded() throws InterruptedException {
    Recorder shared = new Recorder(System::nanoTime, Recorder.Bounds.DEFAULT);
    AtomicLong register = new AtomicLong();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      Recorder.Worker worker = shared.worker();
      threads.add(
          Thread.ofPlatform()
              .start(() -> {
                for (int n = 0; n < 50; n++) {
                  Recorder.Pending pending =
                      worker.begin("list", new Action.Append(worker.process() + "-" + n));
                  register.incrementAndGet();
                  pending.ok(new Answer.Appended());
                }
              }));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(shared.history().size()).isEqualTo(400);
    assertThat(register).hasValue(400);
  }
}
