package dev.flotilla.transfer.resp;

import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.view.KeyType;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A digest of a value's elements. It is a sum, because two servers scan a set in different orders.
 * Fields expire while a large hash is read, so those of the next hour are summed by the second.
 */
final class ValueDigest implements Consumer<Element> {
  private static final long NEAR_SECONDS = 3_600;

  private final KeyType type;
  private final long firstSecond;
  private final NavigableMap<Long, Long> nearSums = new TreeMap<>();
  private long sum;
  private long index;

  /** Digests can be compared only if they have the same start. */
  ValueDigest(KeyType type, long startMillis) {
    this.type = type;
    this.firstSecond = startMillis / 1_000;
  }

  @Override
  public void accept(Element element) {
    long hash = ElementHashes.hash(type, element, type == KeyType.LIST ? index++ : 0);
    long deadline = element instanceof Element.Field field ? field.expiresAtMillis() : 0;
    if (deadline == 0 || deadline / 1_000 > firstSecond + NEAR_SECONDS) {
      sum += hash;
    } else {
      nearSums.merge(Math.max(firstSecond, deadline / 1_000), hash, Long::sum);
    }
  }

  /**
   * Returns the digest without the fields that expire up to a time, which is the start or later.
   */
  long after(long millis) {
    long total = sum;
    for (long near : nearSums.tailMap(millis / 1_000, false).values()) {
      total += near;
    }
    return total;
  }
}
