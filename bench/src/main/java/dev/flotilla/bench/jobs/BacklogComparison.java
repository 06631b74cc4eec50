package dev.flotilla.bench.jobs;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.NewJob;
import dev.flotilla.client.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;

/** Compares the claims in a small queue with those beside a backlog, and after it. */
record BacklogComparison(FlotillaClient client, TrialRunner runner, RunLog log) {
  /** This many jobs fit into one transaction, and are timed together. */
  static final int BATCH = 1_000;

  private static final int DRAINING_THREADS = 1_000;

  void measure(int backlog) throws IOException, InterruptedException {
    JobQueue<String> delayed = client.queue("delayed", Codec.text());
    JobQueue<String> ready = client.queue("ready", Codec.text());
    enqueue(delayed.job("").delay(Duration.ofDays(1)), backlog);
    enqueue(ready.job(""), backlog);
    log.print("enqueued %,d delayed and as many ready jobs", backlog);
    // A part of the backlog warms up the JIT compilers, and is then enqueued again.
    int warmUp = backlog / 20;
    var unused = run(ready, warmUp, Scale.CLIENTS);
    enqueue(ready.job(""), warmUp);
    compare(delayed, "%,d delayed".formatted(backlog));
    compare(ready, "%,d ready".formatted(backlog));
    int left = Math.toIntExact(ready.counts().ready());
    log.print("drained %,.0f jobs a second", run(ready, left, DRAINING_THREADS).perSecond());
    compare(ready, "%,d passed".formatted(backlog));
  }

  private void compare(JobQueue<String> large, String name)
      throws IOException, InterruptedException {
    runner.runRoundRobin(
        List.of(true, false),
        (round, isSmall) -> {
          JobQueue<String> queue =
              isSmall ? client.queue("small-" + System.nanoTime(), Codec.text()) : large;
          enqueue(queue.job(""), BATCH);
          runner.add(
              Experiment.JOB_BACKLOG,
              round,
              Subject.FLOTILLA,
              isSmall ? "a new queue, beside " + name : name,
              run(queue, BATCH, Scale.CLIENTS));
        });
  }

  private void enqueue(NewJob job, int count) {
    for (int i = 0; i < count; i += BATCH) {
      var unused =
          client.transact(tx -> IntStream.range(0, BATCH).filter(_ -> job.enqueue(tx)).count());
    }
  }

  private static Reading run(JobQueue<String> queue, int jobs, int threads)
      throws IOException, InterruptedException {
    Semaphore started = new Semaphore(0);
    try (Worker _ = queue.work(threads, _ -> started.release())) {
      long startNanos = System.nanoTime();
      for (int left = jobs; left > 0; left -= BATCH) {
        ShopLoad.acquire(started, Math.min(left, BATCH));
      }
      return Reading.of(jobs, startNanos, 0);
    }
  }
}
