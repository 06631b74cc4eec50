package dev.flotilla.system.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.SuiteSecurity.Party;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A writer of sharded keys and their watchers, over server-sent events and in the Java client. Each
 * watcher must see, key by key, exactly the changes that were acknowledged to the writer.
 */
final class ShardedWatchers implements AutoCloseable {
  private static final String PREFIX = "sharded/";
  private static final int KEYS = 10;
  private static final int OF_EACH_KIND = 3;
  private static final Duration RECONNECT_PAUSE = Duration.ofMillis(250);
  private static final JsonMapper JSON = JsonMapper.builder().build();

  /**
   * @param value empty when the key was deleted
   */
  private record KeyChange(String key, long revision, String value) {}

  private final HttpClient http =
      SuiteSecurity.http(Party.USER).version(HttpClient.Version.HTTP_1_1).build();
  private final List<KeyChange> written = Collections.synchronizedList(new ArrayList<>());
  private final Map<String, List<KeyChange>> seen = new HashMap<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger streams = new AtomicInteger();
  private final Thread writer;
  private volatile boolean writing = true;
  private volatile boolean watching = true;

  ShardedWatchers(FlotillaClient client, String balancer) {
    URI uri = URI.create(SuiteSecurity.url(balancer) + "/v1/kv:watch?prefix=" + PREFIX);
    for (int i = 0; i < OF_EACH_KIND; i++) {
      ShardedWatch watch = client.watch(PREFIX);
      String position = watch.position();
      List<KeyChange> ofStream = changesOf("stream-" + i);
      List<KeyChange> ofClient = changesOf("client-" + i);
      start("stream-" + i, () -> followStream(uri, position, ofStream));
      start("client-" + i, () -> followClient(watch, ofClient));
    }
    writer = start("sharded-writer", () -> write(client));
  }

  private List<KeyChange> changesOf(String watcher) {
    return seen.computeIfAbsent(watcher, _ -> Collections.synchronizedList(new ArrayList<>()));
  }

  private Thread start(String name, Executable work) {
    return Thread.ofPlatform()
        .daemon()
        .name(name)
        .start(() -> {
          try {
            work.execute();
          } catch (Throwable e) {
            failures.add(new AssertionError(name + ": " + e, e));
          }
        });
  }

  /** Each key is written twice and then deleted, again and again. */
  private void write(FlotillaClient client) {
    for (long i = 0; writing; i++) {
      String key = PREFIX + i % KEYS;
      if (i / KEYS % 3 == 2) {
        written.add(new KeyChange(key, client.execute(Request.delete(key)).revision(), ""));
      } else {
        written.add(new KeyChange(key, client.put(key, "v" + i), "v" + i));
      }
    }
  }

  private void followClient(ShardedWatch watch, List<KeyChange> changes) {
    while (watching) {
      for (Change change : watch.next(Duration.ofSeconds(1))) {
        String value = change instanceof Change.Put put ? put.entry().text() : "";
        changes.add(new KeyChange(change.key(), change.revision(), value));
      }
    }
  }

  /** As in a browser, a message and its id count only when its empty line has come. */
  private void followStream(URI uri, String first, List<KeyChange> changes)
      throws InterruptedException {
    String lastId = first;
    while (watching) {
      try (Stream<String> body = open(uri, lastId)) {
        Map<String, String> message = new HashMap<>();
        for (Iterator<String> lines = body.iterator(); lines.hasNext(); ) {
          String line = lines.next();
          if (line.isEmpty()) {
            take(message, changes);
            lastId = message.getOrDefault("id", lastId);
            message.clear();
          } else {
            String[] field = line.split(": ", 2);
            message.put(field[0], field[field.length - 1]);
          }
        }
      } catch (IOException | UncheckedIOException e) {
        Thread.sleep(RECONNECT_PAUSE); // the rate of attempts while the balancer is away
      }
    }
  }

  private Stream<String> open(URI uri, String lastId) throws IOException, InterruptedException {
    HttpRequest request = SuiteSecurity.request(uri).header("Last-Event-ID", lastId).build();
    HttpResponse<Stream<String>> response = http.send(request, HttpResponse.BodyHandlers.ofLines());
    if (response.statusCode() == 503) {
      response.body().close();
      throw new IOException("the balancer is starting");
    }
    assertThat(response.statusCode()).isEqualTo(200);
    streams.incrementAndGet();
    return response.body();
  }

  private static void take(Map<String, String> message, List<KeyChange> changes) {
    assertThat(message).doesNotContainEntry("event", "missed");
    for (JsonNode change : JSON.readTree(message.getOrDefault("data", "{}")).path("changes")) {
      changes.add(
          new KeyChange(
              change.path("key").asString(),
              change.path("revision").asLong(),
              change.path("value").asString("")));
    }
  }

  /** Waits until all watchers have seen a change that is not acknowledged yet. */
  void awaitProgress() {
    awaitSeen(written.size() + 1);
  }

  private void awaitSeen(int count) {
    Awaitility.await(count + " changes at every watcher")
        .atMost(Duration.ofSeconds(120))
        .until(() ->
            !failures.isEmpty() || seen.values().stream().allMatch(one -> one.size() >= count));
    assertThat(failures).isEmpty();
  }

  /** Stops the writer, verifies every watcher's changes, and returns a one-line summary. */
  String finish() throws InterruptedException {
    writing = false;
    writer.join();
    awaitSeen(written.size());
    Map<String, List<KeyChange>> expected = byKey(written);
    seen.forEach((watcher, changes) -> assertThat(byKey(changes)).as(watcher).isEqualTo(expected));
    return String.format(
        "%d watchers of sharded keys saw %d changes each, all once and in order; %d streams resumed",
        seen.size(), written.size(), streams.get() - OF_EACH_KIND);
  }

  private static Map<String, List<KeyChange>> byKey(List<KeyChange> changes) {
    return List.copyOf(changes).stream().collect(Collectors.groupingBy(KeyChange::key));
  }

  @Override
  public void close() {
    writing = false;
    watching = false;
    http.shutdownNow();
  }
}
