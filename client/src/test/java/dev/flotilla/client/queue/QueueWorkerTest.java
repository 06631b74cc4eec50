package dev.flotilla.client.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what workers cost, and how soon they act, in simulated time. */
final class QueueWorkerTest {
  private static final QueueKeys KEYS = new QueueKeys("q");
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration LEASE = Duration.ofSeconds(10);
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration DAY = Duration.ofDays(1);

  private final MemoryCluster cluster = new MemoryCluster();
  private final SplittableRandom random = new SplittableRandom(1);
  private final List<KvRequest> requests = new ArrayList<>();

  /** A worker whose handlers run until the test finishes their attempts. */
  private final class Host implements WorkerHost {
    final List<Attempt> started = new ArrayList<>();
    final CompletableFuture<Optional<KvAnswer.Failed>> refusal;
    SuspectSlot suspectSlot = new SuspectSlot();
    boolean killed;
    boolean cannotWatch;
    boolean isCutOff;
    boolean lacksThreads;

    Host() {
      RouterEnvironment environment =
          new RouterEnvironment(() -> cluster.nanos, this::after, random.split());
      refusal =
          new QueueWorker(
                  KEYS,
                  new WorkerSettings(100, 20, SECOND, SECOND, DAY, LEASE),
                  "test",
                  this,
                  new TaskLoop(task -> after(0, task), environment),
                  QueueEvents.NONE)
              .start();
    }

    private Cancellable after(long delayNanos, Runnable task) {
      return cluster.after(
          delayNanos,
          () -> {
            if (!killed) {
              task.run();
            }
          });
    }

    @Override
    public CompletableFuture<KvAnswer> send(KvRequest request) {
      requests.add(request);
      return CompletableFuture.completedFuture(
          isCutOff
              ? KvAnswer.Failed.notApplied(1, 1, KvAnswer.FailureCode.NO_LEADER, "cut off")
              : cluster.execute(request));
    }

    @Override
    public Cancellable watchNames(KeyInterval keys, KeyWatch.Listener listener) {
      return cannotWatch ? () -> {} : cluster.watch(listener);
    }

    @Override
    public Cancellable start(Attempt attempt) {
      if (lacksThreads) {
        throw new OutOfMemoryError("unable to create native thread");
      }
      started.add(attempt);
      return () -> {};
    }

    @Override
    public SuspectSlot suspectSlot() {
      return suspectSlot;
    }
  }

  private void enqueue(int partition, Duration delay) {
    var unused =
        cluster.execute(
            new KvRequest.Write(
                new Transitions(KEYS)
                    .enqueue(
                        QueueKeys.newId(partition, random),
                        new JobRecord("", ByteString.EMPTY),
                        delay.isZero() ? JobState.READY : JobState.DELAYED,
                        cluster.millis() + delay.toMillis())));
  }

  private void enqueueInEachPartition(Duration delay) {
    for (int partition = 0; partition < QueueKeys.PARTITIONS; partition++) {
      enqueue(partition, delay);
    }
  }

  /** Writes matter most, because each one wakes the watches of all workers. */
  @ParameterizedTest
  @CsvSource({"0, 14", "10, 30"})
  void anIdleWorkerSendsFewRequests(int delayedPerPartition, int maxPerMinute) {
    for (int i = 0; i < delayedPerPartition; i++) {
      enqueueInEachPartition(DAY);
    }
    int workers = Stream.generate(Host::new).limit(8).toList().size();
    cluster.runFor(MINUTE);
    requests.clear();

    cluster.runFor(MINUTE.multipliedBy(10));

    assertThat(requests.size() / workers / 10).isLessThanOrEqualTo(maxPerMinute);
    assertThat(requests.stream().filter(KvRequest::isWrite).count() / workers / 10).isEqualTo(3);
  }

  @Test
  void anIdleWorkerStartsAJobAtOnceAndLosesItWithinTheLeaseIfItDies() {
    Host first = new Host();
    cluster.runFor(MINUTE);
    enqueue(0, Duration.ZERO);
    cluster.runFor(Duration.ZERO);
    assertThat(first.started).hasSize(1);

    first.killed = true;
    Host second = new Host();
    cluster.runFor(LEASE.plus(SECOND));
    assertThat(second.started).hasSize(1);
  }

  @Test
  void aWorkerWithALongJobIsNotIdle() {
    Host busy = new Host();
    enqueue(0, Duration.ZERO);
    cluster.runFor(MINUTE);
    Host idle = new Host();
    cluster.runFor(MINUTE);
    assertThat(idle.started).isEmpty();

    busy.killed = true;
    cluster.runFor(LEASE.plus(SECOND));
    assertThat(idle.started).hasSize(1);
  }

  @Test
  void delayedJobsDoNotWaitForTheLockOfAnIdleWorkerThatHasDied() {
    enqueueInEachPartition(MINUTE.plus(SECOND));
    Host dead = new Host();
    Host living = new Host();
    cluster.runFor(MINUTE);
    dead.killed = true;

    cluster.runFor(LEASE);
    assertThat(living.started).hasSize(QueueKeys.PARTITIONS);
  }

  /** A job can stall its process, for example by filling the heap. */
  @Test
  void aJobThatAlwaysCostsTheOnlyWorkerItsLockUsesUpItsAttempts() {
    Host worker = new Host();
    enqueue(0, Duration.ZERO);
    for (int i = 0; i < 4; i++) {
      cluster.runFor(LEASE);
      worker.isCutOff = true;
      cluster.runFor(LEASE.plus(SECOND));
      worker.isCutOff = false;
    }
    cluster.runFor(LEASE);

    assertThat(worker.started)
        .map(attempt -> attempt.job().record().attempts())
        .containsExactly(0, 0, 0, 1, 2);
  }

  @Test
  void theWorkersOfAProcessTakeTurnsWithJobsThatMayCrashIt() {
    enqueue(0, Duration.ZERO);
    enqueue(1, Duration.ZERO);
    for (int i = 0; i < 2; i++) {
      Host crashing = new Host();
      cluster.runFor(SECOND);
      crashing.killed = true;
      cluster.runFor(LEASE);
    }
    Host first = new Host();
    Host second = new Host();
    second.suspectSlot = first.suspectSlot;
    Supplier<List<Attempt>> started =
        () -> Stream.concat(first.started.stream(), second.started.stream()).toList();
    cluster.runFor(MINUTE);
    assertThat(started.get()).hasSize(1);

    started.get().getFirst().finish(null);
    cluster.runFor(SECOND);
    assertThat(started.get()).hasSize(2);
  }

  @Test
  void anIdleWorkerThatCannotShortenItsLockTakesAnother() {
    Host worker = new Host();
    cluster.runFor(MINUTE.plus(SECOND));
    worker.isCutOff = true;
    enqueue(0, Duration.ZERO);
    cluster.runFor(SECOND);
    worker.isCutOff = false;

    cluster.runFor(SECOND);
    assertThat(worker.started).hasSize(1);
  }

  @Test
  void aWorkerBehindABacklogGetsNoEventsUntilItLacksJobs() {
    enqueueInEachPartition(Duration.ZERO);
    enqueueInEachPartition(Duration.ZERO);
    Host worker = new Host();
    cluster.runFor(MINUTE.plus(SECOND));
    assertThat(worker.started).hasSize(100);
    assertThat(cluster.watches).isEmpty();

    enqueueInEachPartition(Duration.ZERO);
    worker.started.forEach(attempt -> attempt.finish(null));
    cluster.runFor(Duration.ZERO);
    assertThat(worker.started).hasSize(3 * QueueKeys.PARTITIONS);
    assertThat(cluster.watches).hasSize(1);
  }

  @Test
  void theJobsOfADeadWorkerAreRescuedAlthoughTheyHaveFilledTheQuota() {
    enqueue(5, Duration.ZERO);
    Host first = new Host();
    cluster.runFor(SECOND);
    cluster.isFull = true;
    Host second = new Host();
    cluster.runFor(MINUTE);
    assertThat(first.started).hasSize(1);
    assertThat(second.started).isEmpty();

    first.killed = true;
    cluster.runFor(LEASE.plus(SECOND));
    assertThat(second.started).hasSize(1);
  }

  @Test
  void jobsForWhichNoThreadStartsReturnWithoutLosingAnAttempt() {
    enqueue(5, Duration.ZERO);
    enqueue(5, Duration.ZERO);
    Host worker = new Host();
    worker.lacksThreads = true;
    cluster.runFor(MINUTE);
    worker.lacksThreads = false;

    cluster.runFor(SECOND);
    assertThat(worker.started)
        .map(attempt -> attempt.job().record().attempts())
        .containsExactly(0, 0);
  }

  @Test
  void aWorkerWithoutAWatchKeepsListing() {
    Host worker = new Host();
    worker.cannotWatch = true;
    cluster.runFor(MINUTE.plus(SECOND));
    enqueue(0, Duration.ZERO);

    cluster.runFor(LEASE.dividedBy(2));
    assertThat(worker.started).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"PT0S", "PT2S"})
  void aRateLimitBelowOneBatchStopsNoJob(Duration delay) {
    for (int i = 0; i < 50; i++) {
      enqueue(5, delay);
    }
    cluster.maxOperations = 20;
    Host worker = new Host();

    cluster.runFor(MINUTE);
    assertThat(worker.started).hasSize(50);
  }

  @ParameterizedTest
  @CsvSource({"PT0S", "PT2S"})
  void aWorkerStartsAlthoughTheJobsHaveFilledTheQuota(Duration delay) {
    enqueue(5, delay);
    cluster.isFull = true;
    Host worker = new Host();

    cluster.runFor(delay.plus(SECOND));
    assertThat(worker.refusal).isCompletedWithValue(Optional.empty());
    assertThat(worker.started).hasSize(1);
  }
}
