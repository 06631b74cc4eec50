package dev.flotilla.bench.moves;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.flotilla.slot.Slots;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * One run of the resharding benchmark, which preloads a cluster, adds a group under load, and
 * removes the group without load. Each client sends equal shares of sets and gets to a disjoint set
 * of keys, and verifies that each get returns the last value written.
 */
final class MoveTrial {
  /** The client-side statistics of the requests that began during one phase of the run. */
  static final class PhaseStats {
    final Histogram micros = new ConcurrentHistogram(2);
    final AtomicLongArray maxMicrosBySlot = new AtomicLongArray(Slots.COUNT);
    final LongAdder errors = new LongAdder();
    final AtomicReference<String> firstError = new AtomicReference<>("");
    double seconds;

    double perSecond() {
      return micros.getTotalCount() / seconds;
    }
  }

  record Result(PhaseStats before, PhaseStats during, double shrinkSeconds) {}

  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  private interface ClientTask {
    void run(int client, GrowingCluster.Client connection) throws IOException;
  }

  /** The version of a key whose last write failed, so that its value is unknown. */
  private static final int UNKNOWN = -1;

  private final GrowingCluster cluster;
  private final int clients;
  private final String padding;
  private final int[] versions;
  private volatile PhaseStats currentPhase = new PhaseStats();
  private volatile boolean stopped;

  MoveTrial(GrowingCluster cluster, int keys, int valueBytes, int clients) {
    this.cluster = cluster;
    this.clients = clients;
    this.padding = "v".repeat(valueBytes);
    this.versions = new int[keys];
  }

  static String key(int number) {
    return "key-" + number;
  }

  static int slotOf(int number) {
    return Slots.of(key(number).getBytes(US_ASCII));
  }

  private String value(int version) {
    return (version + padding).substring(0, padding.length());
  }

  Result run(Duration warmup, Duration baseline) throws IOException, InterruptedException {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      join(start(threads, this::preload));
      List<Future<?>> load = start(threads, this::load);
      PhaseStats before;
      PhaseStats during;
      try {
        Thread.sleep(warmup);
        before = measure(() -> Thread.sleep(baseline));
        during = measure(cluster::grow);
      } finally {
        stopped = true;
      }
      join(load);
      double shrinkSeconds = measure(cluster::shrink).seconds;
      join(start(threads, this::verify));
      return new Result(before, during, shrinkSeconds);
    }
  }

  private PhaseStats measure(Step step) throws IOException, InterruptedException {
    PhaseStats measured = new PhaseStats();
    currentPhase = measured;
    long startNanos = System.nanoTime();
    step.run();
    measured.seconds = (System.nanoTime() - startNanos) / 1e9;
    currentPhase = new PhaseStats();
    return measured;
  }

  private List<Future<?>> start(ExecutorService threads, ClientTask task) {
    List<Future<?>> started = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      int client = i;
      started.add(
          threads.submit(() -> {
            try (GrowingCluster.Client connection = cluster.connect()) {
              task.run(client, connection);
            }
            return client;
          }));
    }
    return started;
  }

  private static void join(List<Future<?>> started) throws IOException, InterruptedException {
    try {
      for (Future<?> client : started) {
        client.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("a client failed: " + e.getCause(), e);
    }
  }

  private void preload(int client, GrowingCluster.Client connection) throws IOException {
    for (int number = client; number < versions.length; number += clients) {
      connection.set(key(number), value(0));
    }
  }

  private void verify(int client, GrowingCluster.Client connection) throws IOException {
    for (int number = client; number < versions.length; number += clients) {
      get(connection, number);
    }
  }

  private void get(GrowingCluster.Client connection, int number) throws IOException {
    String found = connection.get(key(number));
    if (versions[number] != UNKNOWN && !found.equals(value(versions[number]))) {
      throw new IOException("wrong value of " + key(number));
    }
  }

  private void load(int client, GrowingCluster.Client connection) {
    SplittableRandom random = new SplittableRandom(client);
    int version = 0;
    while (!stopped) {
      int number = client + clients * random.nextInt(versions.length / clients);
      PhaseStats current = currentPhase;
      long startNanos = System.nanoTime();
      try {
        if (random.nextBoolean()) {
          get(connection, number);
        } else {
          versions[number] = UNKNOWN;
          connection.set(key(number), value(++version));
          versions[number] = version;
        }
        long micros = (System.nanoTime() - startNanos) / 1_000;
        current.micros.recordValue(micros);
        current.maxMicrosBySlot.accumulateAndGet(slotOf(number), micros, Math::max);
      } catch (IOException | RuntimeException e) {
        current.errors.increment();
        current.firstError.updateAndGet(first -> first.isEmpty() ? e.toString() : first);
      }
    }
  }
}
