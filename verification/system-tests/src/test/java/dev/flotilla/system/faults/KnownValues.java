package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.awaitility.Awaitility;

/**
 * A single writer that retries each write until it succeeds, and so knows the expected value of
 * every key.
 */
final class KnownValues implements AutoCloseable {
  private static final int KEYS = 200;
  private static final int VALUE_BYTES = 16 << 10;
  private static final int TIMEOUT_MILLIS = 5_000;

  private final PlainHttp http;
  private final Map<String, String> values = new TreeMap<>();
  private long written;

  KnownValues(String balancer) {
    this.http = new PlainHttp(balancer);
  }

  /** Writes {@code count} values, cycling through the keys. */
  void write(int count) {
    for (int i = 0; i < count; i++) {
      String key = "known-" + written % KEYS;
      String value = ++written + "|" + "v".repeat(VALUE_BYTES);
      // Retrying the put is safe because there is no other writer.
      Awaitility.await("written: " + key)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(50))
          .until(() -> put(key, value));
      values.put(key, value);
    }
  }

  private boolean put(String key, String value) {
    try {
      PlainHttp.Answer answer =
          http.send(
              "PUT",
              "/v1/kv/" + key,
              Map.of(),
              value.getBytes(StandardCharsets.ISO_8859_1),
              TIMEOUT_MILLIS);
      return answer.status() == 200 || answer.status() == 201;
    } catch (IOException e) {
      return false;
    }
  }

  /** Asserts that every key has its expected value, retrying each read until it completes. */
  void assertAllThere() {
    List<String> wrong = new ArrayList<>();
    values.forEach((key, value) -> {
      PlainHttp.Answer answer =
          Awaitility.await("read: " + key)
              .pollDelay(Duration.ZERO)
              .pollInterval(Duration.ofMillis(50))
              .until(() -> get(key), read -> read.status() == 200 || read.status() == 404);
      if (!answer.body().equals(value)) {
        wrong.add(key + " -> " + answer.status());
      }
    });
    assertThat(wrong).as("lost among " + values.size() + " values").isEmpty();
  }

  private PlainHttp.Answer get(String key) {
    try {
      return http.send("GET", "/v1/kv/" + key, Map.of(), new byte[0], TIMEOUT_MILLIS);
    } catch (IOException e) {
      return new PlainHttp.Answer(0, Map.of(), String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void close() {
    http.close();
  }
}
