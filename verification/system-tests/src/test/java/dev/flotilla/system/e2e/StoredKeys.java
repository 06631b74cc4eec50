package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredKey;
import dev.flotilla.client.WriteResult;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Keys that are written once. Every later scan must return them with the same value, revision and
 * expiry.
 */
final class StoredKeys {
  /** The keys of one block share a prefix. */
  static final int BLOCK = 1_000;

  private static final int VALUE_BYTES = 192;

  private final int count;
  private final long[] revisions;
  private final Map<Integer, Instant> expiries = new HashMap<>();

  StoredKeys(FlotillaClient client, int count) {
    this.count = count;
    this.revisions = new long[count];
    for (int block = 0; block < blocks(); block++) {
      List<Request.Put> puts = numbers(block).mapToObj(StoredKeys::put).toList();
      List<Outcome<WriteResult>> results = client.executeAll(puts);
      for (int i = 0; i < BLOCK; i++) {
        revisions[block * BLOCK + i] = results.get(i).orElseThrow().revision();
      }
    }
    client
        .scan("data/")
        .forEach(key -> key.expiresAt().ifPresent(at -> expiries.put(number(key.text()), at)));
    assertThat(expiries).hasSize(count / 100);
  }

  private static Request.Put put(int number) {
    Request.Put put = Request.put(key(number), value(number));
    return number % 100 == 0 ? put.ttl(Duration.ofDays(1)) : put;
  }

  private static String key(int number) {
    return "data/" + Integer.toString(100_000_000 + number).substring(1);
  }

  private static int number(String key) {
    return Integer.parseInt(key.substring("data/".length()));
  }

  /** Random, so that the space on disk is not hidden by compression. */
  private static byte[] value(int number) {
    byte[] value = new byte[VALUE_BYTES];
    new SplittableRandom(number).nextBytes(value);
    return value;
  }

  int blocks() {
    return count / BLOCK;
  }

  static String prefix(int block) {
    String first = key(block * BLOCK);
    return first.substring(0, first.length() - 3);
  }

  private static IntStream numbers(int block) {
    return IntStream.range(block * BLOCK, (block + 1) * BLOCK);
  }

  void checkNames(int block, List<String> listed) {
    assertThat(listed).isEqualTo(numbers(block).mapToObj(StoredKeys::key).toList());
  }

  void check(FlotillaClient client, int block) {
    List<StoredKey> listed =
        client.scan(Request.scan(prefix(block)).withValues().limit(300)).toList();
    checkNames(block, listed.stream().map(StoredKey::text).toList());
    for (StoredKey key : listed) {
      int number = number(key.text());
      if (key.revision() != revisions[number]
          || !Arrays.equals(key.value().orElseThrow(), value(number))
          || !Objects.equals(key.expiresAt().orElse(null), expiries.get(number))) {
        throw new AssertionError(
            key + " is not as it was written, at revision " + revisions[number]);
      }
    }
  }
}
