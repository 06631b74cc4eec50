package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.JobCounts;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.Worker;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;

/**
 * A connection with a worker on the Java client's job queue. One counter rises with each enqueued
 * job and another with each completed one, in the same transactions, so they must end up equal.
 */
final class CountedJobs implements AutoCloseable {
  private static final String ENQUEUED = "job-counts/enqueued";
  private static final String COMPLETED = "job-counts/completed";
  private static final int THREADS = 2;
  private static final int PATIENCE_SECONDS = 25;

  private final FlotillaClient client;
  private final Semaphore completions = new Semaphore(0);
  private final Worker worker;

  CountedJobs(FlotillaClient client) {
    this.client = client;
    worker =
        queueOf(client)
            .work(
                THREADS,
                job -> {
                  job.complete(tx -> tx.add(COMPLETED, 1));
                  completions.release();
                });
  }

  private static JobQueue<String> queueOf(FlotillaClient client) {
    return client.queue("soak", Codec.text());
  }

  static SoakWorkload<FlotillaClient> producer() {
    return client ->
        client.transact(tx -> {
          queueOf(client).enqueue(tx, "job");
          tx.add(ENQUEUED, 1);
          return null;
        });
  }

  static SoakWorkload<CountedJobs> consumer() {
    return new SoakWorkload<>() {
      @Override
      public void step(CountedJobs jobs) throws InterruptedException, TimeoutException {
        if (!jobs.completions.tryAcquire(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
          throw new TimeoutException("the worker completed no job");
        }
      }

      @Override
      public void verify(CountedJobs jobs) {
        Awaitility.await("the queue drains")
            .atMost(Duration.ofMinutes(2))
            .until(queueOf(jobs.client)::counts, new JobCounts(0, 0, 0, 0)::equals);
        assertThat(jobs.client.add(COMPLETED, 0))
            .isPositive()
            .isEqualTo(jobs.client.add(ENQUEUED, 0));
      }
    };
  }

  @Override
  public void close() {
    try (client) {
      worker.close();
    }
  }
}
