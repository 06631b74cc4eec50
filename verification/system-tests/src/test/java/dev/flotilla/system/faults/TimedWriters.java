package dev.flotilla.system.faults;

import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Clients that write through a balancer, each one request at a time, and note how long it takes.
 */
final class TimedWriters implements AutoCloseable {
  private static final int KEYS = 10_000;
  private static final int TIMEOUT_MILLIS = 10_000;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Queue<Long> latencies = new ConcurrentLinkedQueue<>();
  private final AtomicInteger failures = new AtomicInteger();
  private volatile boolean closed;

  /** Write statistics for an interval. The latencies cover only successful writes. */
  record Sample(int writes, int failed, double p50Millis, double p99Millis) {
    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "%d writes, %d failed, p50 %.1f ms, p99 %.1f ms",
          writes,
          failed,
          p50Millis,
          p99Millis);
    }
  }

  /** Starts the clients, each of which waits for {@code pause} between writes. */
  TimedWriters(String balancer, int clients, Duration pause) {
    for (int client = 0; client < clients; client++) {
      threads.execute(() -> write(balancer, pause));
    }
  }

  private void write(String balancer, Duration pause) {
    byte[] value = new byte[100];
    try (PlainHttp http = new PlainHttp(balancer)) {
      while (!closed) {
        String path = "/v1/kv/k" + ThreadLocalRandom.current().nextInt(KEYS);
        long started = System.nanoTime();
        if (succeeds(http, path, value)) {
          latencies.add(System.nanoTime() - started);
        } else {
          failures.incrementAndGet();
          LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
        }
        LockSupport.parkNanos(pause.toNanos());
      }
    }
  }

  private static boolean succeeds(PlainHttp http, String path, byte[] value) {
    try {
      return http.send("PUT", path, Map.of(), value, TIMEOUT_MILLIS).status() / 100 == 2;
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the statistics of the writes that have completed since the last call. */
  Sample take() {
    long[] nanos =
        Stream.generate(latencies::remove)
            .limit(latencies.size())
            .mapToLong(Long::longValue)
            .sorted()
            .toArray();
    int count = nanos.length;
    return count == 0
        ? new Sample(0, failures.getAndSet(0), Double.NaN, Double.NaN)
        : new Sample(
            count, failures.getAndSet(0), nanos[count / 2] / 1e6, nanos[count * 99 / 100] / 1e6);
  }

  /**
   * Waits for the given time, and returns the statistics of the writes that completed meanwhile.
   */
  Sample measure(Duration time) throws InterruptedException {
    take();
    Thread.sleep(time);
    return take();
  }

  @Override
  public void close() {
    closed = true;
    threads.close();
  }
}
