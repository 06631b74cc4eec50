package dev.flotilla.system.deploy;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/**
 * Writes through the balancer and records the acknowledged writes. A failed write is retried with
 * the same value until it succeeds.
 */
final class RecordingWriter implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(8);
  private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(120);

  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(2))
          .build();
  private final Supplier<String> address;
  private final Map<String, String> acknowledged = new TreeMap<>();

  /**
   * Creates a writer.
   *
   * @param address supplies host:port for each request, because a restarted container is published
   *     on a different port
   */
  RecordingWriter(Supplier<String> address) {
    this.address = address;
  }

  private HttpResponse<String> send(String method, String path, String body)
      throws IOException, InterruptedException {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://" + address.get() + path))
            .timeout(TIMEOUT)
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /** Waits until every group has a leader that answers. */
  void awaitReady() {
    Awaitility.await("the balancer is ready")
        .atMost(PROGRESS_TIMEOUT)
        .pollInterval(Duration.ofMillis(200))
        .ignoreExceptions()
        .until(() -> send("GET", "/readyz", "").statusCode() == 200);
  }

  /** Writes the given number of new keys, and waits until all are acknowledged. */
  void writeMore(int keys) {
    for (int i = 0; i < keys; i++) {
      String key = "key-" + acknowledged.size();
      String value = "value of " + key;
      Awaitility.await("an acknowledged write of " + key)
          .atMost(PROGRESS_TIMEOUT)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(100))
          .ignoreExceptions()
          .until(() -> send("PUT", "/v1/kv/" + key, value).statusCode() / 100 == 2);
      acknowledged.put(key, value);
    }
  }

  /**
   * Reads every acknowledged write back.
   *
   * @return the actual response for each key that is missing or wrong
   */
  Map<String, String> missing() {
    Map<String, String> missing = new TreeMap<>();
    acknowledged.forEach((key, value) -> {
      HttpResponse<String> found =
          Awaitility.await("an answer about " + key)
              .atMost(PROGRESS_TIMEOUT)
              .pollDelay(Duration.ZERO)
              .pollInterval(Duration.ofMillis(100))
              .ignoreExceptions()
              .until(() -> send("GET", "/v1/kv/" + key, ""), RecordingWriter::isAnswer);
      if (found.statusCode() != 200 || !found.body().equals(value)) {
        missing.put(key, found.statusCode() + " " + found.body());
      }
    });
    return missing;
  }

  /**
   * Returns whether the response is definitive (a value or "not found"), so that no retry is
   * needed.
   */
  private static boolean isAnswer(HttpResponse<String> response) {
    return response.statusCode() == 200 || response.statusCode() == 404;
  }

  int acknowledged() {
    return acknowledged.size();
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
