package dev.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LocalCacheTest {
  private long nanos;
  private int reads;
  private long ttlMillis = -1;
  private final LocalCache<String> cache = new LocalCache<>(10, () -> nanos);

  /** The cluster's value is the number of the read. */
  private String get(String key, Runnable duringRead) {
    return cache
        .get(
            key,
            () -> {
              ByteString value = ByteString.copyFromUtf8("" + ++reads);
              duringRead.run();
              return Optional.of(new StoredValue(value, 1, 1, ttlMillis));
            },
            StoredValue::text)
        .orElseThrow();
  }

  private String get(String key) {
    return get(key, () -> {});
  }

  @Test
  void anEvictionDuringAReadWins() {
    get("a", () -> cache.evict("a"));
    assertThat(get("a")).isEqualTo("2").isEqualTo(get("a"));

    get("b", cache::clear);
    assertThat(get("b")).isEqualTo("4");
  }

  @Test
  void anOlderReadDoesNotReplaceANewerOne() {
    get(
        "a",
        () -> {
          cache.evict("a");
          get("a");
        });

    assertThat(get("a")).isEqualTo("2");
  }

  @Test
  void aTimeToLiveCountsFromBeforeTheRead() {
    ttlMillis = 2;
    get("a", () -> nanos += 1_000_000);
    assertThat(get("a")).isEqualTo("1");

    nanos += 1_000_000;
    assertThat(get("a")).isEqualTo("2");
  }

  @Test
  void theCacheIsBounded() {
    IntStream.range(0, 200).forEach(i -> get("k" + i % 100));

    assertThat(reads).isGreaterThanOrEqualTo(190);
  }
}
