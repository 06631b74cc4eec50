package dev.flotilla.system.client;

import static dev.flotilla.system.client.GuardedCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.Codec;
import dev.flotilla.client.DeadJob;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.JobCounts;
import dev.flotilla.client.JobHandler;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.UnknownOutcomeException;
import dev.flotilla.client.Worker;
import dev.flotilla.spring.FlotillaWorker;
import dev.flotilla.system.client.ExitingWorker.Cause;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.support.GenericApplicationContext;

@Tag("slow")
final class JobQueueTest extends ClientPaths {
  private static final JobCounts EMPTY = new JobCounts(0, 0, 0, 0);
  private static final Duration SOON = Duration.ofMillis(2);

  private int queues;

  private JobQueue<String> newQueue(FlotillaClient client) {
    return client.queue("shop-" + ++queues, Codec.text()).backoff(SOON, SOON);
  }

  private String prefix() {
    return "jobs/shop-" + queues + "/";
  }

  private String effects() {
    return "shop/effects/" + queues;
  }

  /** Counts can miss a job that moves, but a page of one group cannot. */
  private void awaitOnlyDead(int dead) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(ann.scan(prefix()).filter(key -> !key.text().contains("/workers/")))
                .hasSize(dead)
                .allMatch(key -> key.text().contains("/dead/")));
  }

  @ParameterizedTest(autoCloseArguments = false)
  @MethodSource("clients")
  void jobsAreEnqueuedAndCompletedWithTheirTransactions(FlotillaClient client) {
    JobQueue<String> queue = newQueue(client);
    assertThatIllegalStateException()
        .isThrownBy(() ->
            client.transact(tx -> {
              queue.enqueue(tx, "rolled back");
              queue.enqueue("without the transaction");
              return null;
            }));
    assertThat(queue.counts()).isEqualTo(EMPTY);

    JobHandler<String> handler = job -> job.complete(tx -> tx.add(effects(), 1));
    queue.enqueue("early");
    try (Worker _ = queue.work(4, handler);
        Worker _ = queue.work(40, handler)) {
      client.transact(tx -> {
        IntStream.range(1, 300).forEach(i -> queue.enqueue(tx, "job " + i));
        return null;
      });
      awaitOnlyDead(0);
    }
    assertThat(client.counter(effects()).get()).isEqualTo(300);
    assertThat(client.scan(prefix())).isEmpty();
  }

  @ParameterizedTest(autoCloseArguments = false)
  @MethodSource("clients")
  void aDelayedJobWaitsAndKeepsItsUniqueKeyUntilItIsCompleted(FlotillaClient client) {
    JobQueue<String> queue = newQueue(client);
    Instant due = Instant.now().plusMillis(500);
    assertThat(queue.job("first").at(due).unique("k").enqueue()).isTrue();
    assertThat(queue.job("duplicate").unique("k").enqueue()).isFalse();
    assertThat(queue.counts()).isEqualTo(new JobCounts(0, 1, 0, 0));

    Queue<String> seen = new ConcurrentLinkedQueue<>();
    try (Worker _ =
        queue.work(
            1,
            job -> {
              seen.add(Instant.now().plusMillis(1).isBefore(due) ? "too early" : job.value());
              if (job.value().equals("first")) {
                job.complete(tx -> queue.job("next").delay(SOON).unique("k").enqueue(tx));
              }
            })) {
      awaitOnlyDead(0);
    }
    assertThat(seen).containsExactly("first", "next");

    queue.job("never").at(Instant.MAX).enqueue();
    queue.job("never").delay(Duration.ofSeconds(Long.MAX_VALUE)).enqueue();
    assertThat(queue.counts().delayed()).isEqualTo(2);
  }

  @Test
  void aJobThatKeepsFailingIsDeadUntilItIsRetried() {
    JobQueue<String> queue = newQueue(ann).maxAttempts(3);
    Queue<Integer> attempts = new ConcurrentLinkedQueue<>();
    queue.job("bad").unique("k").enqueue();
    try (Worker _ =
        queue.work(
            1,
            job -> {
              attempts.add(job.attempt());
              throw new StackOverflowError("too\ndeep");
            })) {
      awaitOnlyDead(1);
    }
    DeadJob<String> dead = queue.dead().findAny().orElseThrow();
    assertThat(attempts).containsExactly(1, 2, 3);
    assertThat(dead.value()).isEqualTo("bad");
    assertThat(dead.attempts()).isEqualTo(3);
    assertThat(dead.error()).isEqualTo("java.lang.StackOverflowError: too deep");

    assertThat(queue.job("successor").unique("k").enqueue()).isTrue();
    assertThatThrownBy(() -> queue.retry(dead.id())).hasMessageContaining("unique/k");
    try (Worker _ = queue.work(1, job -> attempts.add(job.attempt()))) {
      awaitOnlyDead(1);
      assertThat(queue.retry(dead.id())).isTrue();
      assertThat(queue.retry(dead.id())).isFalse();
      awaitOnlyDead(0);
    }
    assertThat(attempts).containsExactly(1, 2, 3, 1, 1);
  }

  @Test
  void aDeadJobNamesTheRootCauseAfterALongMessage() {
    Exception cause = new IOException("the disk is full");
    Exception wrapper = new IllegalStateException("x".repeat(10_000), new RuntimeException(cause));
    assertThat(errorAfter(wrapper))
        .startsWith("java.lang.IllegalStateException: xxx")
        .endsWith("caused by java.io.IOException: the disk is full");

    cause.initCause(wrapper);
    assertThat(errorAfter(wrapper)).contains("the disk is full");
  }

  @Test
  void anExceptionWhoseMessageThrowsFailsItsAttempt() {
    Exception broken =
        new IOException() {
          @Override
          public String getMessage() {
            throw new IllegalStateException("the response is closed");
          }
        };
    assertThat(errorAfter(broken)).isEqualTo(broken.getClass().getName());
  }

  private String errorAfter(Exception failure) {
    JobQueue<String> queue = newQueue(ann).maxAttempts(1);
    queue.enqueue("bad");
    try (Worker _ =
        queue.work(
            1,
            _ -> {
              throw failure;
            })) {
      awaitOnlyDead(1);
    }
    return queue.dead().findAny().orElseThrow().error();
  }

  @Test
  void unreadableJobsDieWithoutTheirNeighbours() {
    JobQueue<String> queue = newQueue(ann).maxAttempts(2);
    assertThatThrownBy(() -> queue.enqueue("x".repeat(61_441)))
        .isInstanceOfSatisfying(
            NotAppliedException.class, e -> assertThat(e.code()).isEqualTo(Outcome.Code.TOO_LARGE));
    ann.transact(tx -> {
      queue.enqueue(tx, "x".repeat(61_440));
      ann.queue("shop-" + queues, Codec.<byte[]>of(bytes -> bytes, bytes -> bytes))
          .enqueue(tx, new byte[] {-1});
      return null;
    });
    String sound = ann.scan(prefix()).findFirst().orElseThrow().text();
    String partition = sound.substring(0, sound.lastIndexOf('/') + 1);
    ann.put(partition + "!", "by hand");
    ann.put(partition.replace("/ready/", "/delayed/") + "0", "x".repeat(100_000));

    try (Worker _ = queue.work(2, job -> job.complete(tx -> tx.add(effects(), 1)))) {
      awaitOnlyDead(3);
    }
    assertThat(ann.counter(effects()).get()).isOne();
    assertThat(queue.dead())
        .filteredOn(dead -> dead.error().contains("cannot be decoded"))
        .hasSize(1);
    assertThat(queue.dead().toList()).allMatch(dead -> queue.discard(dead.id()));
    assertThat(queue.counts()).isEqualTo(EMPTY);
  }

  @Test
  void aHungHandlerLosesItsJobEvenIfItContinues() {
    JobQueue<String> queue = newQueue(ann).handlerTimeout(Duration.ofSeconds(1));
    CompletableFuture<Void> released = new CompletableFuture<>();
    CompletableFuture<Throwable> late = new CompletableFuture<>();
    queue.enqueue("slow");
    try (Worker _ =
        queue.work(
            1,
            job -> {
              if (job.attempt() > 1) {
                job.complete(tx -> tx.add(effects(), 1));
                return;
              }
              released.join();
              assertThat(Thread.interrupted()).isTrue();
              late.complete(catchThrowable(() -> job.complete(tx -> tx.add(effects(), 1))));
            })) {
      awaitOnlyDead(0);
      released.complete(null);
      assertThat(late.join()).hasMessageContaining("no longer has the job");
    }
    assertThat(ann.counter(effects()).get()).isOne();
  }

  @Test
  void handlersThatIgnoreTheirTimeoutKeepALimitedNumberOfThreads() {
    JobQueue<String> queue = newQueue(ann).handlerTimeout(Duration.ofMillis(100)).maxAttempts(999);
    ann.transact(tx -> {
      IntStream.range(0, 200).forEach(_ -> queue.enqueue(tx, "hangs"));
      return null;
    });
    AtomicInteger hanging = new AtomicInteger();
    CompletableFuture<Void> released = new CompletableFuture<>();
    MeterRegistry registry = new SimpleMeterRegistry();
    Metrics.addRegistry(registry);
    try (Worker _ =
        queue.work(
            200,
            _ -> {
              hanging.incrementAndGet();
              released.join();
            })) {
      Timer returned =
          registry
              .get("flotilla.client.jobs")
              .tags("queue", "shop-" + queues, "outcome", "returned")
              .timer();
      await().atMost(TIMEOUT).until(() -> returned.count() > 0 || hanging.get() > 1_200);
      assertThat(hanging).hasValueLessThanOrEqualTo(1_200);
      released.complete(null);
      awaitOnlyDead(0);
    } finally {
      released.complete(null);
      Metrics.removeRegistry(registry);
    }
  }

  @Test
  void aSwallowedFailureOfCompleteDoesNotLoseTheEffects() {
    JobQueue<String> queue = newQueue(ann).maxAttempts(1);
    queue.enqueue("sold out");
    try (Worker _ =
        queue.work(
            1,
            job -> {
              var _ =
                  catchThrowable(
                      () -> job.complete(tx -> tx.write(Request.add(effects(), -1).between(0, 9))));
            })) {
      awaitOnlyDead(1);
    }
    assertThat(queue.dead().findAny().orElseThrow().error()).contains(effects());
  }

  @Test
  void completingAgainAfterALostAnswerHasNoSecondEffect() throws IOException {
    try (Relay relay = new Relay(cluster.port(0));
        FlotillaClient client = GuardedCluster.patient(relay.url()).token("ann").connect()) {
      JobQueue<String> queue = newQueue(client.withTimeout(Duration.ofSeconds(2)));
      CompletableFuture<List<Throwable>> failures = new CompletableFuture<>();
      queue.enqueue("once");
      queue.work(
          1,
          job -> {
            ThrowingCallable complete = () -> job.complete(tx -> tx.add(effects(), 1));
            relay.losesAnswers = true;
            Throwable first = catchThrowable(complete);
            relay.cut();
            failures.complete(Arrays.asList(first, catchThrowable(complete)));
          });

      assertThat(failures.join().getFirst()).isInstanceOf(UnknownOutcomeException.class);
      awaitOnlyDead(0);
    }
    assertThat(ann.counter(effects()).get()).isOne();
    assertThat(ann.scan(prefix())).as("after the client has closed its worker").isEmpty();
  }

  @Test
  void stoppingWaitsForHandlersAndThenReturnsTheirJobs() throws InterruptedException {
    JobQueue<String> queue = newQueue(ann).maxAttempts(1);
    CountDownLatch started = new CountDownLatch(2);
    CountDownLatch quick = new CountDownLatch(1);
    queue.enqueue("quick");
    queue.enqueue("endless");
    Worker worker =
        queue.work(
            2,
            job -> {
              started.countDown();
              (job.value().equals("quick") ? quick : new CountDownLatch(1)).await();
            });
    started.await();
    CompletableFuture<Void> stopped = worker.stop(TIMEOUT);
    queue.enqueue("late");
    quick.countDown();
    await().atMost(TIMEOUT).until(() -> queue.counts().equals(new JobCounts(1, 0, 1, 0)));
    assertThat(stopped).isNotDone();

    worker.stop(Duration.ZERO).join();
    assertThat(queue.counts()).isEqualTo(new JobCounts(2, 0, 0, 0));
  }

  @Test
  void aJobThatCallsSystemExitEndsUpDeadDespiteAShutdownHook() throws Exception {
    JobQueue<String> queue = newQueue(ann);
    queue.enqueue("exit");
    for (Cause cause : List.of(Cause.HANDLER, Cause.SIGNAL, Cause.VIRTUAL_THREAD, Cause.HANDLER)) {
      assertThat(queue.counts()).as("before " + cause).isEqualTo(new JobCounts(1, 0, 0, 0));
      ExitingWorker.run(cluster.url(), "shop-" + queues, cause);
    }
    assertThat(queue.counts()).isEqualTo(new JobCounts(0, 0, 0, 1));
  }

  /** {@code SpringApplication.exit} stops the worker before the JVM begins to shut down. */
  @Test
  void aJobThatWaitsForItsWorkerToStopEndsUpDead() {
    JobQueue<String> queue = newQueue(ann).maxAttempts(1);
    queue.enqueue("stop");
    for (int i = 0; i < 3; i++) {
      CompletableFuture<Worker> worker = new CompletableFuture<>();
      CompletableFuture<Boolean> stopped = new CompletableFuture<>();
      worker.complete(
          queue.work(
              1,
              _ -> {
                worker.join().stop(Duration.ZERO).join();
                stopped.complete(true);
              }));
      stopped.join();
    }
    assertThat(queue.counts()).isEqualTo(new JobCounts(0, 0, 0, 1));
  }

  @Test
  void aNewWorkerDrainsAQueueThatHasFilledItsQuota() {
    JobQueue<String> queue = newQueue(ann);
    cluster.run("quota", "set", prefix(), "--bytes", "1MiB");
    String payload = "x".repeat(20_000);
    await()
        .atMost(TIMEOUT)
        .until(() ->
            catchThrowable(() -> queue.enqueue(payload)) instanceof NotAppliedException refusal
                && refusal.code() == Outcome.Code.QUOTA_EXCEEDED);
    long jobs = queue.counts().ready();

    try (Worker _ = queue.work(4, job -> job.complete(tx -> tx.add(effects(), 1)))) {
      awaitOnlyDead(0);
    }
    assertThat(ann.counter(effects()).get()).isEqualTo(jobs);
  }

  @Test
  void aWorkerNeedsPermissionForItsQueue() {
    try (FlotillaClient reader = cluster.connectAs("reader")) {
      for (JobQueue<String> queue : List.of(newQueue(reader), ann.queue("other", Codec.text()))) {
        assertThatThrownBy(() -> queue.work(1, _ -> {})).hasMessageContaining("permission denied");
        assertThatThrownBy(() -> queue.enqueue("")).hasMessageContaining("permission denied");
      }
    }
  }

  @Test
  void springRunsAWorkerThatReportsItsMetrics() {
    JobQueue<String> queue = newQueue(ann);
    String name = "shop-" + queues;
    CountDownLatch measured = new CountDownLatch(1);
    MeterRegistry registry = new SimpleMeterRegistry();
    Metrics.addRegistry(registry);
    queue.enqueue("running");
    queue.enqueue("waiting");
    try (var application = new GenericApplicationContext()) {
      application.registerBean(
          FlotillaWorker.class, () -> new FlotillaWorker(queue, 1, _ -> measured.await()));
      application.refresh();
      await()
          .atMost(TIMEOUT)
          .until(() ->
              registry.get("flotilla.client.jobs.oldest").tag("queue", name).gauge().value() > 0);
      measured.countDown();
      awaitOnlyDead(0);
    } finally {
      Metrics.removeRegistry(registry);
    }
    assertThat(ann.scan(prefix())).isEmpty();
    assertThat(
            registry
                .get("flotilla.client.jobs")
                .tags("queue", name, "outcome", "completed")
                .timer()
                .count())
        .isEqualTo(2);
  }
}
