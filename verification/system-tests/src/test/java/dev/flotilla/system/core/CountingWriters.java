package dev.flotilla.system.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.StoredValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;

/**
 * Background threads that write keys and increment counters with the Java client. Despite leader
 * failures, no request may fail, and each must take effect exactly once.
 */
public final class CountingWriters implements AutoCloseable {
  private static final int THREADS = 6;

  private final AtomicBoolean stopped = new AtomicBoolean();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final AtomicLong slowestNanos = new AtomicLong();
  private final List<Writer> writers = new ArrayList<>();
  private final FlotillaClient client;
  private final Duration pause;

  /** Starts the writers. No other test step may use the key prefix. */
  CountingWriters(SharedCluster cluster, String prefix) {
    this(cluster.client(), prefix, Duration.ZERO);
  }

  /** Starts writers that pause after each round. Closing them closes the client. */
  public CountingWriters(FlotillaClient client, String prefix, Duration pause) {
    this.client = client;
    this.pause = pause;
    for (int i = 0; i < THREADS; i++) {
      writers.add(new Writer(prefix + i));
    }
  }

  /** Waits until each writer has completed a round that started after this call. */
  public void awaitProgress() {
    for (Writer writer : writers) {
      long wanted = writer.rounds.get() + 2;
      Awaitility.await(writer.name + " goes on")
          .atMost(SharedCluster.PATIENCE)
          .pollDelay(Duration.ZERO)
          .until(() -> writer.rounds.get() >= wanted || !failures.isEmpty());
    }
    assertThat(failures).isEmpty();
  }

  /** Stops the writers, verifies every key, and returns a one-line summary. */
  public String finish() throws InterruptedException {
    stopped.set(true);
    for (Writer writer : writers) {
      writer.thread.join();
    }
    assertThat(failures).isEmpty();
    long calls = 0;
    for (Writer writer : writers) {
      long rounds = writer.rounds.get();
      assertThat(rounds).as("it wrote at all").isPositive();
      assertThat(client.get(writer.name + "/last"))
          .map(StoredValue::text)
          .contains(Long.toString(rounds));
      for (int counter = 0; counter < Writer.COUNTERS; counter++) {
        assertThat(client.add(writer.counter(counter), 0))
            .as("%s after %d rounds", writer.counter(counter), rounds)
            .isEqualTo((rounds + Writer.COUNTERS - 1 - counter) / Writer.COUNTERS);
      }
      calls += 2 * rounds;
    }
    return String.format(
        "%d calls, none failed, none doubled; the slowest took %d ms",
        calls, slowestNanos.get() / 1_000_000);
  }

  @Override
  public void close() {
    stopped.set(true);
    client.close();
  }

  /** A thread that alternates adds and puts, on keys spread over all groups. */
  private final class Writer {
    static final int COUNTERS = 8;

    final String name;
    final Thread thread;
    final AtomicLong rounds = new AtomicLong();

    Writer(String name) {
      this.name = name;
      this.thread = Thread.ofPlatform().daemon().name(name).start(this::write);
    }

    String counter(int number) {
      return name + "/counter-" + number;
    }

    private void write() {
      while (!stopped.get()) {
        try {
          timed(() -> client.add(counter((int) (rounds.get() % COUNTERS)), 1));
          timed(() -> client.put(name + "/last", Long.toString(rounds.get() + 1)));
          rounds.incrementAndGet();
          LockSupport.parkNanos(pause.toNanos());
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
