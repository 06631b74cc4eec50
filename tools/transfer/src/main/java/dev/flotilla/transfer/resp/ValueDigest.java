package dev.flotilla.transfer.resp;

import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.view.KeyType;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A digest for comparing a Redis value on two servers. The digest is a sum of element hashes,
 * because the servers scan a set in different orders. Hash fields may expire during the read, so
 * those that expire within an hour are summed in one-second buckets, which can be excluded
 * afterwards.
 */
final class ValueDigest implements Consumer<Element> {
  private static final long BUCKETED_SECONDS = 3_600;

  private final KeyType type;
  private final long firstSecond;
  private final NavigableMap<Long, Long> sumsByExpirySecond = new TreeMap<>();
  private long sum;
  private long count;

  /** Creates a digest, which is comparable only to those with the same {@code startMillis}. */
  ValueDigest(KeyType type, long startMillis) {
    this.type = type;
    this.firstSecond = startMillis / 1_000;
  }

  @Override
  public void accept(Element element) {
    long hash = ElementHashes.hash(type, element, type == KeyType.LIST ? count : 0);
    count++;
    long expiresAt = element instanceof Element.Field field ? field.expiresAtMillis() : 0;
    if (expiresAt == 0 || expiresAt / 1_000 > firstSecond + BUCKETED_SECONDS) {
      sum += hash;
    } else {
      sumsByExpirySecond.merge(Math.max(firstSecond, expiresAt / 1_000), hash, Long::sum);
    }
  }

  long count() {
    return count;
  }

  /** Returns the digest without the fields that expire by a time not before the start time. */
  long excludingExpiredBy(long millis) {
    long total = sum;
    for (long bucketSum : sumsByExpirySecond.tailMap(millis / 1_000, false).values()) {
      total += bucketSum;
    }
    return total;
  }
}
