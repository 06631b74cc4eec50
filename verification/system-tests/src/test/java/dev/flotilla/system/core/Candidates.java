package dev.flotilla.system.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.Leadership;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Clients that repeatedly campaign in one election and lead briefly when they win. */
final class Candidates implements AutoCloseable {
  private static final int LEADS_MILLIS = 300;

  /**
   * One period of leadership.
   *
   * @param endNanos the last time at which the client relied on being the leader
   */
  private record Reign(long token, long beginNanos, long endNanos) {}

  private final List<FlotillaClient> clients = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final List<Reign> reigns = Collections.synchronizedList(new ArrayList<>());
  private final CountDownLatch stop = new CountDownLatch(1);

  /** Starts {@code count} candidates that connect to the given node addresses. */
  Candidates(int count, List<String> nodes) {
    for (int i = 0; i < count; i++) {
      FlotillaClient client =
          SuiteSecurity.client(nodes.toArray(new String[0]))
              .timeout(Duration.ofSeconds(10))
              .connect();
      clients.add(client);
      String name = "candidate-" + i;
      threads.add(Thread.ofPlatform().name(name).start(() -> stand(client, name)));
    }
  }

  private void stand(FlotillaClient client, String name) {
    while (stop.getCount() > 0) {
      try (Leadership leadership = client.keyspace().elect("failover", name)) {
        long begin = System.nanoTime();
        long last = begin;
        while (leadership.isHeld()
            && System.nanoTime() - begin < TimeUnit.MILLISECONDS.toNanos(LEADS_MILLIS)
            && !stop.await(5, TimeUnit.MILLISECONDS)) {
          last = System.nanoTime();
        }
        reigns.add(new Reign(leadership.token(), begin, last));
      } catch (FlotillaException e) {
        // The group has no leader or the lease expired, so campaign again.
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  /**
   * Stops the candidates, asserts that no leaders overlapped, and returns a one-line summary of the
   * gaps between them.
   */
  String finish() throws InterruptedException {
    stop.countDown();
    for (Thread thread : threads) {
      thread.join();
    }
    List<Reign> all = reigns.stream().sorted(Comparator.comparingLong(Reign::beginNanos)).toList();
    assertThat(all).hasSizeGreaterThan(2);
    assertThat(all).extracting(Reign::token).isSorted().doesNotHaveDuplicates();
    List<Long> gaps = new ArrayList<>();
    for (int i = 1; i < all.size(); i++) {
      gaps.add(all.get(i).beginNanos() - all.get(i - 1).endNanos());
    }
    assertThat(gaps).as("two leaders at a time").allMatch(gap -> gap > 0);
    Collections.sort(gaps);
    return String.format(
        Locale.ROOT,
        "%d elections won, never two leaders; nobody led for %d ms (median), %d ms (worst)",
        all.size(),
        TimeUnit.NANOSECONDS.toMillis(gaps.get(gaps.size() / 2)),
        TimeUnit.NANOSECONDS.toMillis(gaps.getLast()));
  }

  @Override
  public void close() {
    stop.countDown();
    clients.forEach(FlotillaClient::close);
  }
}
