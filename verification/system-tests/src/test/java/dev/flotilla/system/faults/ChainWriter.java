package dev.flotilla.system.faults;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.SourceException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Writes 1, 2, 3, ... to separate keys, each after the previous write is acknowledged. Every third
 * write goes to one of two keyspaces. Also samples its progress against the metadata group's clock,
 * so that the bounds of a cut can be checked without comparing different clocks.
 */
final class ChainWriter implements AutoCloseable {
  /** Keeps the chain short enough to be read back for every cut. */
  private static final Duration BETWEEN_WRITES = Duration.ofMillis(3);

  private static final Duration BETWEEN_SAMPLES = Duration.ofMillis(200);

  private record Sample(int acknowledgedBefore, long metaMillis, int sentAfter) {}

  private final AtomicInteger acknowledged = new AtomicInteger();
  private final List<Sample> samples = new CopyOnWriteArrayList<>();
  private final List<Thread> threads;
  private volatile boolean closed;

  ChainWriter(FlotillaClient client, ClusterSource source) {
    threads =
        List.of(
            repeat(() -> write(client), BETWEEN_WRITES),
            repeat(() -> sample(source), BETWEEN_SAMPLES));
  }

  static String key(int number) {
    return "chain/" + number;
  }

  /** Returns the keyspace of the numbered write, or empty for a sharded key. */
  static Optional<String> keyspaceOf(int number) {
    return switch (number % 6) {
      case 0 -> Optional.of("etcd");
      case 3 -> Optional.of("jobs");
      default -> Optional.empty();
    };
  }

  private Thread repeat(Runnable step, Duration pause) {
    return Thread.startVirtualThread(() -> {
      while (!closed) {
        step.run();
        LockSupport.parkNanos(pause.toNanos());
      }
    });
  }

  private void write(FlotillaClient client) {
    int number = acknowledged.get() + 1;
    try {
      keyspaceOf(number)
          .ifPresentOrElse(
              name -> client.keyspace(name).put(key(number), "" + number),
              () -> client.put(key(number), "" + number));
      acknowledged.set(number);
    } catch (FlotillaException _) {
      // The same number is written again.
    }
  }

  private void sample(ClusterSource source) {
    int before = acknowledged.get();
    try {
      long metaMillis = source.readBackupRecord().getMetaMillis();
      samples.add(new Sample(before, metaMillis, sent()));
    } catch (SourceException _) {
      // The bounds are wider while meta has no leader.
    }
  }

  int acknowledged() {
    return acknowledged.get();
  }

  int sent() {
    return acknowledged.get() + 1;
  }

  /**
   * Returns a lower bound on the writes acknowledged before this time on the metadata group's
   * clock.
   */
  int acknowledgedBefore(long metaMillis) {
    return samples.stream()
        .filter(sample -> sample.metaMillis() < metaMillis)
        .mapToInt(Sample::acknowledgedBefore)
        .max()
        .orElse(0);
  }

  /** Returns an upper bound on the writes sent by this time on the metadata group's clock. */
  int sentBy(long metaMillis) {
    return samples.stream()
        .filter(sample -> sample.metaMillis() > metaMillis)
        .mapToInt(Sample::sentAfter)
        .min()
        .orElse(sent());
  }

  @Override
  public void close() {
    closed = true;
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
