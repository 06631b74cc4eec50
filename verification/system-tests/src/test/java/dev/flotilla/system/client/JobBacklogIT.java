package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.NewJob;
import dev.flotilla.client.Worker;
import dev.flotilla.system.cluster.SmallCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the cost of a job in a small queue with that beside a backlog, and after it. The cost is
 * the CPU time of this JVM, which also runs the node. {@code -Dflotilla.jobs=N} sets the backlog.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class JobBacklogIT {
  private static final int BACKLOG = Integer.getInteger("flotilla.jobs", 300_000);
  private static final int ROUND = 1_000;
  private static final int ROUNDS = 7;

  private FlotillaClient client;
  private TestReporter figures;

  @Test
  void aJobCostsTheSameBesideABacklogAndAfterIt(@TempDir Path temp, TestReporter reporter)
      throws Exception {
    figures = reporter;
    try (SmallCluster cluster = new SmallCluster(temp);
        FlotillaClient connected = GuardedCluster.patient(cluster.node).connect()) {
      client = connected;
      JobQueue<String> large = client.queue("large", Codec.text());
      enqueue(large.job("").delay(Duration.ofDays(1)), BACKLOG);
      compare("delayed", large);
      enqueue(large.job(""), BACKLOG);
      compare("ready", large);
      // A claim leaves the same tombstone as this does.
      client.deletePrefix("jobs/large/ready/");
      compare("passed", large);
    }
  }

  /** The least cost counts, because compactions and the compiler add to some rounds. */
  private void compare(String backlog, JobQueue<String> large) throws InterruptedException {
    JobQueue<String> small = client.queue("small-" + backlog, Codec.text());
    long smallNanos = Long.MAX_VALUE;
    long largeNanos = Long.MAX_VALUE;
    for (int i = 0; i < ROUNDS; i++) {
      smallNanos = Math.min(smallNanos, runRound(small));
      largeNanos = Math.min(largeNanos, runRound(large));
    }
    figures.publishEntry(
        BACKLOG + " " + backlog,
        "%d us of CPU per job, against %d"
            .formatted(largeNanos / ROUND / 1_000, smallNanos / ROUND / 1_000));
    assertThat(largeNanos).as(backlog).isLessThan(smallNanos * 3 / 2);
  }

  private long runRound(JobQueue<String> queue) throws InterruptedException {
    enqueue(queue.job(""), ROUND);
    CountDownLatch done = new CountDownLatch(ROUND);
    long before = cpuNanos();
    try (Worker _ = queue.work(16, _ -> done.countDown())) {
      done.await();
      return cpuNanos() - before;
    }
  }

  private void enqueue(NewJob job, int count) {
    for (int i = 0; i < count; i += ROUND) {
      client.transact(tx -> {
        IntStream.range(0, ROUND).forEach(_ -> job.enqueue(tx));
        return null;
      });
    }
  }

  private static long cpuNanos() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }
}
