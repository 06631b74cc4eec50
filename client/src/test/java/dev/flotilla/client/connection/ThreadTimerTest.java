package dev.flotilla.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Isolated("configures logging")
final class ThreadTimerTest {
  private static final long MILLI = 1_000_000L;

  @BeforeAll
  static void silenceTheTimer() {
    ((Logger) LoggerFactory.getLogger(ThreadTimer.class)).setLevel(Level.OFF);
  }

  private final List<String> ran = new CopyOnWriteArrayList<>();
  private final CountDownLatch last = new CountDownLatch(1);

  @Test
  void tasksRunInTheOrderTheyAreDueAndNotBefore() throws InterruptedException {
    try (ThreadTimer timer = new ThreadTimer("timer")) {
      long start = System.nanoTime();
      // Longer than one revolution of the timer wheel, so its bucket is visited before it is due.
      timer.after(1_100 * MILLI, last::countDown);
      timer.after(60 * MILLI, () -> ran.add("later"));
      // Must wake the timer thread, which is sleeping (or about to sleep) until the previous task
      // is due.
      timer.after(10 * MILLI, () -> ran.add("sooner"));

      assertThat(last.await(30, TimeUnit.SECONDS)).isTrue();
      assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(1_100 * MILLI);
    }
    assertThat(ran).containsExactly("sooner", "later");
  }

  @Test
  void aCancelledTaskDoesNotRunAndAThrowingTaskDoesNotStopOthers() throws InterruptedException {
    try (ThreadTimer timer = new ThreadTimer("timer")) {
      Cancellable cancelled = timer.after(20 * MILLI, () -> ran.add("cancelled"));
      timer.after(
          0,
          () -> {
            ran.add("throws");
            throw new IllegalStateException("of the test");
          });
      cancelled.cancel();
      cancelled.cancel();
      timer.after(50 * MILLI, last::countDown);

      assertThat(last.await(30, TimeUnit.SECONDS)).isTrue();
    }
    assertThat(ran).containsExactly("throws");
  }

  @Test
  void theTimerOutlivesAHeapThatIsTooFullToReportAFailure() throws InterruptedException {
    RuntimeException unreportable =
        new IllegalStateException() {
          @Override
          public String getMessage() {
            throw new OutOfMemoryError("of the test");
          }
        };
    try (ThreadTimer timer = new ThreadTimer("timer")) {
      // The timer's thread sets both, so that they are usually due in the same turn.
      timer.after(
          0,
          () -> {
            timer.after(
                0,
                () -> {
                  ran.add("fails");
                  throw unreportable;
                });
            timer.after(0, last::countDown);
          });

      assertThat(last.await(30, TimeUnit.SECONDS)).isTrue();
    }
    assertThat(ran).containsExactly("fails");
  }

  @Test
  void closingEndsTheThreadWithoutRunningALaterTask() throws Exception {
    ThreadTimer timer = new ThreadTimer("timer");
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    timer.after(0, () -> thread.complete(Thread.currentThread()));
    Thread running = thread.get(30, TimeUnit.SECONDS);

    timer.close();
    timer.after(0, () -> ran.add("late"));

    assertThat(running.join(Duration.ofSeconds(30))).isTrue();
    assertThat(ran).isEmpty();
  }
}
