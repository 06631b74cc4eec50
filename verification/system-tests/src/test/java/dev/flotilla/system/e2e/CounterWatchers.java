package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.SuiteSecurity.Party;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;

/**
 * Watches counters with the Java client and over HTTP. Each watcher must see every value of every
 * counter, in order.
 */
final class CounterWatchers implements AutoCloseable {
  static final String PREFIX = "count/";

  private final HttpClient http =
      SuiteSecurity.http(Party.USER).version(HttpClient.Version.HTTP_1_1).build();
  private final List<AtomicLongArray> seen = new ArrayList<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean watching = true;

  /**
   * Starts the watchers. No writes may be in progress.
   *
   * @param sums the current values of the counters
   */
  CounterWatchers(FlotillaClient client, String balancer, long[] sums) throws Exception {
    ShardedWatch watch = client.watch(PREFIX);
    HttpRequest request =
        SuiteSecurity.request(
                URI.create(SuiteSecurity.url(balancer) + "/v1/kv:watch?prefix=" + PREFIX))
            .header("Last-Event-ID", watch.position())
            .build();
    HttpResponse<Stream<String>> stream = http.send(request, HttpResponse.BodyHandlers.ofLines());
    assertThat(stream.statusCode()).isEqualTo(200);
    start(sums, last -> followClient(watch, last));
    start(sums, last -> followStream(stream.body(), last));
  }

  private void start(long[] sums, Consumer<AtomicLongArray> follow) {
    AtomicLongArray last = new AtomicLongArray(sums);
    seen.add(last);
    threads.add(
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              try {
                follow.accept(last);
              } catch (RuntimeException | AssertionError e) {
                if (watching) {
                  failures.add(e);
                }
              }
            }));
  }

  private void followClient(ShardedWatch watch, AtomicLongArray last) {
    while (watching) {
      for (Change change : watch.next(Duration.ofSeconds(1))) {
        see(last, change.key(), ((Change.Put) change).entry().text());
      }
    }
  }

  private static void followStream(Stream<String> lines, AtomicLongArray last) {
    lines.forEach(line -> {
      assertThat(line).isNotEqualTo("event: missed");
      if (line.startsWith("data: ")) {
        for (JsonNode change : Json.MAPPER.readTree(line.substring(6)).path("changes")) {
          see(last, change.path("key").asString(), change.path("value").asString());
        }
      }
    });
    throw new AssertionError("the stream has ended");
  }

  private static void see(AtomicLongArray last, String key, String value) {
    long expected = last.incrementAndGet(Integer.parseInt(key.substring(PREFIX.length())));
    if (Long.parseLong(value) != expected) {
      throw new AssertionError(
          "a watch shows %s = %s instead of %d".formatted(key, value, expected));
    }
  }

  void assertNothingFailed() {
    assertThat(failures).as("watchers").isEmpty();
  }

  /** Waits until each watcher has seen these sums. */
  void awaitSums(long[] sums) {
    Awaitility.await("every change at every watcher")
        .atMost(Duration.ofSeconds(120))
        .until(() -> !failures.isEmpty() || seen.stream().allMatch(last -> equal(last, sums)));
    assertNothingFailed();
  }

  private static boolean equal(AtomicLongArray last, long[] sums) {
    return IntStream.range(0, sums.length).allMatch(counter -> last.get(counter) == sums[counter]);
  }

  @Override
  public void close() {
    watching = false;
    http.shutdownNow();
    threads.forEach(Thread::interrupt);
  }
}
