package dev.flotilla.system.faults;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Writes keys with TTLs, then polls each key until it is gone, more often as its expiry approaches.
 */
final class ExpiringKeys implements AutoCloseable {
  private static final int READERS = 16;
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final Duration NEAR = Duration.ofMillis(700);
  private static final Duration OFTEN = Duration.ofMillis(15);
  private static final Duration SELDOM = Duration.ofMillis(500);
  private static final Duration TOO_LATE = Duration.ofMinutes(2);

  /**
   * The observed expiry of a key, relative to its TTL. Both bounds hold however slow the machine
   * is.
   *
   * @param absent the time from sending the write to the first 404, minus the TTL; negative if the
   *     key expired early
   * @param present the time from the write's response to the start of the last read that found the
   *     key, minus the TTL; positive if the key expired late
   */
  record End(Duration ttl, Duration absent, Duration present) {}

  private final String balancer;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  /** Creates a workload for the balancer at the given {@code host:port}. */
  ExpiringKeys(String balancer) {
    this.balancer = balancer;
  }

  private static final class Key {
    final String path;
    final Duration ttl;
    long sentNanos;
    long answeredNanos;
    long lastPresentNanos;
    long nextCheckNanos;

    Key(String path, Duration ttl) {
      this.path = path;
      this.ttl = ttl;
    }

    void scheduleNextCheck(long now) {
      long left = answeredNanos + ttl.toNanos() - now;
      nextCheckNanos =
          now
              + (left > NEAR.toNanos()
                  ? Math.min(SELDOM.toNanos(), left - NEAR.toNanos())
                  : OFTEN.toNanos());
    }
  }

  /**
   * Writes {@code count} keys with TTLs spread evenly from {@code shortest} to {@code longest}, and
   * starts polling them.
   */
  CompletableFuture<List<End>> begin(int count, Duration shortest, Duration longest)
      throws InterruptedException, ExecutionException {
    List<List<Key>> shares = new ArrayList<>();
    for (int reader = 0; reader < READERS; reader++) {
      shares.add(new ArrayList<>());
    }
    long step = longest.minus(shortest).toMillis() / Math.max(1, count - 1);
    for (int i = 0; i < count; i++) {
      Duration ttl = shortest.plusMillis(i * step);
      shares.get(i % READERS).add(new Key("/v1/kv/expiring-" + i, ttl));
    }
    List<Callable<Boolean>> writers = new ArrayList<>();
    shares.forEach(share -> writers.add(() -> write(share)));
    for (Future<Boolean> written : threads.invokeAll(writers)) {
      written.get();
    }
    List<CompletableFuture<List<End>>> readers =
        shares.stream()
            .map(share -> CompletableFuture.supplyAsync(() -> watch(share), threads))
            .toList();
    return CompletableFuture.allOf(readers.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> readers.stream().flatMap(reader -> reader.join().stream()).toList());
  }

  private boolean write(List<Key> share) throws IOException {
    try (PlainHttp http = new PlainHttp(balancer)) {
      for (Key key : share) {
        key.sentNanos = System.nanoTime();
        PlainHttp.Answer answer =
            http.send(
                "PUT",
                key.path + "?ttl=" + key.ttl.toMillis() + "ms",
                Map.of(),
                "x".getBytes(UTF_8),
                TIMEOUT_MILLIS);
        if (answer.status() / 100 != 2) {
          throw new IOException("not written: " + answer);
        }
        key.answeredNanos = System.nanoTime();
        key.lastPresentNanos = key.answeredNanos;
        key.scheduleNextCheck(key.answeredNanos);
      }
    }
    return true;
  }

  private List<End> watch(List<Key> share) {
    PriorityQueue<Key> queue =
        new PriorityQueue<>(Comparator.comparingLong(key -> key.nextCheckNanos));
    queue.addAll(share);
    List<End> ends = new ArrayList<>();
    try (PlainHttp http = new PlainHttp(balancer)) {
      for (Key key = queue.poll(); key != null; key = queue.poll()) {
        TimeUnit.NANOSECONDS.sleep(key.nextCheckNanos - System.nanoTime());
        long asked = System.nanoTime();
        int status = status(http, key);
        long answered = System.nanoTime();
        if (status == 404) {
          ends.add(
              new End(
                  key.ttl,
                  Duration.ofNanos(answered - key.sentNanos).minus(key.ttl),
                  Duration.ofNanos(key.lastPresentNanos - key.answeredNanos).minus(key.ttl)));
          continue;
        }
        if (status == 200) {
          key.lastPresentNanos = asked;
        }
        if (answered - key.answeredNanos > key.ttl.plus(TOO_LATE).toNanos()) {
          throw new IllegalStateException(key.path + " neither ends nor can be read: " + status);
        }
        key.scheduleNextCheck(answered);
        queue.add(key);
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    return ends;
  }

  /** Reads the key and returns the HTTP status, or 0 if there is no response. */
  private static int status(PlainHttp http, Key key) {
    try {
      return http.send("GET", key.path, Map.of(), new byte[0], TIMEOUT_MILLIS).status();
    } catch (IOException e) {
      return 0;
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
