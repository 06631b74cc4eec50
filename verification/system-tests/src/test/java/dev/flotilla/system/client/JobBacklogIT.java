package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.NewJob;
import dev.flotilla.client.Worker;
import dev.flotilla.system.cluster.SmallCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the storage reads for a job in a small queue with those beside a backlog, and after it.
 * {@code -Dflotilla.jobs=N} sets the backlog, and {@code bench/run jobs} measures the time.
 */
@Timeout(600)
final class JobBacklogIT {
  private static final int BACKLOG = Integer.getInteger("flotilla.jobs", 50_000);
  private static final int ROUND = 1_000;

  private SmallCluster cluster;
  private FlotillaClient client;

  @Test
  void aJobCostsTheSameBesideABacklogAndAfterIt(@TempDir Path temp, TestReporter reporter)
      throws Exception {
    try (SmallCluster started = new SmallCluster(temp);
        FlotillaClient connected = GuardedCluster.patient(started.node).connect()) {
      cluster = started;
      client = connected;
      JobQueue<String> queue = client.queue("large", Codec.text());
      double small = readsPerJob(queue);
      enqueue(queue.job("").delay(Duration.ofDays(1)), BACKLOG);
      double delayed = readsPerJob(queue);
      enqueue(queue.job(""), BACKLOG);
      double ready = readsPerJob(queue);
      // A claim leaves the same tombstone as this does.
      client.deletePrefix("jobs/large/ready/");
      double passed = readsPerJob(queue);

      String figures =
          "%.1f in a small queue, %.1f beside delayed jobs, %.1f beside ready ones, %.1f after them"
              .formatted(small, delayed, ready, passed);
      reporter.publishEntry("reads per job", figures);
      assertThat(small).isPositive();
      assertThat(Math.max(delayed, Math.max(ready, passed))).as(figures).isLessThan(1.5 * small);
    }
  }

  /** The first round after a mass deletion skips its tombstones once, and does not count. */
  private double readsPerJob(JobQueue<String> queue) throws IOException, InterruptedException {
    runRound(queue);
    return runRound(queue) / ROUND;
  }

  /** A single thread claims one job at a time, so the count does not depend on the timing. */
  private double runRound(JobQueue<String> queue) throws IOException, InterruptedException {
    enqueue(queue.job(""), ROUND);
    CountDownLatch done = new CountDownLatch(ROUND);
    double before = readSteps();
    try (Worker _ = queue.work(1, _ -> done.countDown())) {
      done.await();
    }
    return readSteps() - before;
  }

  private void enqueue(NewJob job, int count) {
    for (int i = 0; i < count; i += ROUND) {
      client.transact(tx -> {
        IntStream.range(0, ROUND).forEach(_ -> job.enqueue(tx));
        return null;
      });
    }
  }

  private double readSteps() throws IOException {
    URI metrics = URI.create("http://" + cluster.config.node(1).http().advertise() + "/metrics");
    try (InputStream page = metrics.toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.matches("flotilla_state_read_steps_total.*group=\"g1\".*"))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
          .sum();
    }
  }
}
