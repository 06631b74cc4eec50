package dev.flotilla.bench.bulk;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredKey;
import dev.flotilla.client.StoredValue;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Verifies that a cluster contains exactly the {@link BulkKeys} that were loaded. The methods throw
 * an {@code IOException} on any difference.
 */
public record BulkReader(FlotillaClient client, BulkKeys keys) {
  private static final int BATCH_KEYS = 250;

  /** Reads a random sample of the first {@code loaded} keys, and verifies their values. */
  public void checkSample(int loaded, int sample, SplittableRandom random) throws IOException {
    for (int left = sample; left > 0; left -= BATCH_KEYS) {
      int[] numbers = random.ints(Math.min(left, BATCH_KEYS), 0, loaded).toArray();
      List<Outcome<Optional<StoredValue>>> found =
          client.executeAll(
              Arrays.stream(numbers).mapToObj(n -> Request.get(keys.key(n))).toList());
      for (int i = 0; i < numbers.length; i++) {
        String value = found.get(i).orElseThrow().map(StoredValue::text).orElse("no value");
        if (!value.equals(keys.value(numbers[i]))) {
          throw new IOException(keys.key(numbers[i]) + " has " + value);
        }
      }
    }
  }

  /**
   * Scans the whole cluster, and verifies that it lists each of the first {@code loaded} keys once
   * and no other key.
   */
  public void checkCount(int loaded) throws IOException {
    checkList(keys, client.scan("").map(StoredKey::text).iterator(), loaded);
  }

  static void checkList(BulkKeys keys, Iterator<String> listed, int loaded) throws IOException {
    BitSet seen = new BitSet(loaded);
    while (listed.hasNext()) {
      String key = listed.next();
      int number = keys.number(key);
      if (number < 0 || number >= loaded || seen.get(number)) {
        throw new IOException(key + " is listed twice, or was never written");
      }
      seen.set(number);
    }
    if (seen.cardinality() < loaded) {
      throw new IOException(keys.key(seen.nextClearBit(0)) + " is not listed");
    }
  }
}
