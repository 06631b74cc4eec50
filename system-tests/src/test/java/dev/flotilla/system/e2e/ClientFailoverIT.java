package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.StoredValue;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

/**
 * Applications that write and count while leaders are killed see no error, and each of their
 * requests takes effect once. The build kills once; {@code -Dflotilla.evidence.kills=20} more
 * often.
 */
class ClientFailoverIT {
  private static final int KILLS = Integer.getInteger("flotilla.evidence.kills", 1);
  private static final int GROUPS = Math.min(3, KILLS);
  private static final int THREADS = 6;

  /** Above any election's, on a machine that is busy with other tests. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final AtomicBoolean stopped = new AtomicBoolean();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final AtomicLong slowestNanos = new AtomicLong();

  @TempDir private Path directory;

  @Test
  void noCallFailsAndNoneTakesEffectTwice(TestReporter figures) throws Exception {
    try (TestCluster cluster =
            TestCluster.start(directory.resolve("data"), "--processes", "--groups", "" + GROUPS);
        FlotillaClient client =
            SuiteSecurity.client(SuiteSecurity.url(cluster.balancer()))
                .timeout(TIMEOUT)
                .connect()) {
      List<Writer> writers = new ArrayList<>();
      for (int i = 0; i < THREADS; i++) {
        writers.add(new Writer(client, "writer-" + i));
      }
      killLeaders(cluster);
      stopped.set(true);
      for (Writer writer : writers) {
        writer.thread.join();
      }
      assertThat(failures).isEmpty();
      long calls = 0;
      for (Writer writer : writers) {
        assertThat(writer.rounds).as("it wrote at all").isPositive();
        assertThat(client.get(writer.name + "/last"))
            .map(StoredValue::text)
            .contains(Long.toString(writer.rounds));
        for (int counter = 0; counter < Writer.COUNTERS; counter++) {
          assertThat(client.add(writer.counter(counter), 0))
              .as("%s after %d rounds", writer.counter(counter), writer.rounds)
              .isEqualTo((writer.rounds + Writer.COUNTERS - 1 - counter) / Writer.COUNTERS);
        }
        calls += 2 * writer.rounds;
      }
      figures.publishEntry(
          String.format(
              "%d kills, %d calls, none failed, none doubled; the slowest took %d ms",
              KILLS, calls, slowestNanos.get() / 1_000_000));
    }
  }

  private static void killLeaders(TestCluster cluster) throws IOException {
    for (int kill = 0; kill < KILLS; kill++) {
      String leader = cluster.awaitLeaderOf("g" + (kill % GROUPS + 1));
      cluster.kill(leader);
      cluster.startNode(leader);
      cluster.awaitCaughtUp();
    }
  }

  /** Puts and adds in turn; the keys are spread over all groups. */
  private final class Writer {
    static final int COUNTERS = 8;

    final String name;
    final Thread thread;
    private final FlotillaClient client;

    /** Read when the thread has ended. */
    long rounds;

    Writer(FlotillaClient client, String name) {
      this.client = client;
      this.name = name;
      this.thread = Thread.ofPlatform().daemon().name(name).start(this::write);
    }

    String counter(int number) {
      return name + "/counter-" + number;
    }

    private void write() {
      while (!stopped.get()) {
        try {
          timed(() -> client.add(counter((int) (rounds % COUNTERS)), 1));
          timed(() -> client.put(name + "/last", Long.toString(rounds + 1)));
          rounds++;
        } catch (FlotillaException e) {
          failures.add(name + ", round " + rounds + ": " + e);
          return;
        }
      }
    }

    private void timed(Runnable call) {
      long begin = System.nanoTime();
      call.run();
      slowestNanos.accumulateAndGet(System.nanoTime() - begin, Math::max);
    }
  }
}
