package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.protocol.RespConnection;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * A small application, which reads and writes its own keys at an even rate. Latency counts from the
 * time at which a request was due, which avoids coordinated omission.
 */
final class BystanderLoad implements AutoCloseable {
  static final int KEYS = 10_000;
  static final String VALUE = "v".repeat(128);
  private static final int CONNECTIONS = 100;

  private final ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS);
  private final Recorder latencyMicros = new Recorder(3);
  private final AtomicLong failures = new AtomicLong();
  private final long startNanos = System.nanoTime();
  private final long gapNanos;
  private volatile boolean stopped;

  BystanderLoad(int port, int perSecond) {
    gapNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    for (int i = 0; i < CONNECTIONS; i++) {
      int first = i;
      threads.execute(() -> send(port, first));
    }
  }

  static String key(int number) {
    return "mine:" + number;
  }

  private void send(int port, int first) {
    SplittableRandom random = new SplittableRandom(first);
    try (RespConnection connection = new RespConnection(port)) {
      for (long number = first; !stopped; number += CONNECTIONS) {
        long dueNanos = startNanos + number * gapNanos;
        TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
        String key = key(random.nextInt(KEYS));
        boolean reads = random.nextBoolean();
        String reply = connection.call(reads ? List.of("GET", key) : List.of("SET", key, VALUE));
        latencyMicros.recordValue(Math.max(0, System.nanoTime() - dueNanos) / 1_000);
        failures.addAndGet(reply.equals(reads ? VALUE : "OK") ? 0 : 1);
      }
    } catch (IOException _) {
      failures.incrementAndGet();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Stops, waits for the requests in flight, and returns what all of them have measured. */
  Reading stop() {
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    close();
    Histogram latencies = latencyMicros.getIntervalHistogram();
    return new Reading(
            latencies.getTotalCount() / seconds,
            seconds,
            /* leadInSeconds= */ 0,
            latencies.getValueAtPercentile(50) / 1e3,
            latencies.getValueAtPercentile(99) / 1e3,
            failures.get())
        .withDetail("slowest, ms", latencies.getMaxValue() / 1e3);
  }

  @Override
  public void close() {
    stopped = true;
    threads.close();
  }
}
