package dev.flotilla.kv.quota;

import dev.flotilla.common.operation.QuotaLimits;
import java.util.Arrays;

/**
 * A fixed-size, set-associative table of the last access times of keys, for approximate LRU
 * eviction under storage quotas. Time is logical, and advances by one with each read or write. A
 * new key replaces the oldest entry of a full bucket, so the keys missing from the table are
 * approximately the least recently used. Keys are identified by their 64-bit {@code KeyHash}.
 */
final class AccessTimeTable {
  /** The age of a key that is not in the table. */
  static final long UNKNOWN = Long.MAX_VALUE;

  private static final long[] NONE = {};

  /** The number of entries in a bucket, which fills one CPU cache line. */
  private static final int BUCKET_SIZE = 8;

  /** Every this many accesses, older entries are removed, before their timestamps wrap around. */
  private static final int MAX_AGE = 1 << 30;

  private final int buckets;

  /** Each entry is packed as {@code quota(8) fingerprint(24) time(32)}, or is 0 if empty. */
  private long[] entries = NONE;

  private final int[] sizes = new int[QuotaLimits.MAX_QUOTAS];
  private volatile boolean isActive;
  private int now;
  private int sampleFrom;

  AccessTimeTable(int memoryBytes) {
    buckets = Math.max(1, memoryBytes / (BUCKET_SIZE * Long.BYTES));
  }

  boolean isActive() {
    return isActive;
  }

  /** Enables or disables the table, which uses memory only while it is active. */
  void setActive(boolean active) {
    if (active != isActive) {
      isActive = active;
      entries = active ? new long[buckets * BUCKET_SIZE] : NONE;
      Arrays.fill(sizes, 0);
    }
  }

  /** Records an access to a key under the given quota. */
  void recordAccess(long hash, int quota) {
    int index = find(hash);
    if (index < 0) {
      index = oldestIn(bucketOf(hash));
    }
    clear(index);
    sizes[quota]++;
    entries[index] = (long) quota << 56 | fingerprintOf(hash) << 32 | Integer.toUnsignedLong(now);
    tick();
  }

  /** Records an access to a key of an unknown quota, provided that the key is in the table. */
  void refreshIfPresent(long hash) {
    int index = isActive() ? find(hash) : -1;
    if (index >= 0) {
      recordAccess(hash, quotaOf(entries[index]));
    }
  }

  void remove(long hash) {
    int index = find(hash);
    if (index >= 0) {
      clear(index);
    }
  }

  void removeAll(int quota) {
    for (int index = 0; index < entries.length && sizes[quota] > 0; index++) {
      if (quotaOf(entries[index]) == quota) {
        clear(index);
      }
    }
  }

  /** Returns the number of accesses since the key's last access, or {@link #UNKNOWN}. */
  long ageOf(long hash) {
    int index = find(hash);
    return index < 0 ? UNKNOWN : ageAt(index);
  }

  /** Returns the number of the quota's keys in the table. */
  int size(int quota) {
    return sizes[quota];
  }

  /** Returns the ascending ages of a sample of the quota's keys, which is effectively random. */
  long[] sampleAges(int quota, int maxSamples) {
    long[] ages = new long[Math.min(maxSamples, sizes[quota])];
    for (int found = 0; found < ages.length; sampleFrom = (sampleFrom + 1) % entries.length) {
      if (entries[sampleFrom] != 0 && quotaOf(entries[sampleFrom]) == quota) {
        ages[found++] = ageAt(sampleFrom);
      }
    }
    Arrays.sort(ages);
    return ages;
  }

  private void tick() {
    if (++now % MAX_AGE == 0) {
      for (int index = 0; index < entries.length; index++) {
        if (ageAt(index) > MAX_AGE) {
          clear(index);
        }
      }
    }
  }

  private int find(long hash) {
    int first = bucketOf(hash);
    long fingerprint = fingerprintOf(hash);
    for (int index = first; index < first + BUCKET_SIZE; index++) {
      if ((entries[index] >>> 32 & 0xFF_FFFF) == fingerprint) {
        return index;
      }
    }
    return -1;
  }

  /** Returns the index of an empty entry in the bucket, or else of its oldest entry. */
  private int oldestIn(int first) {
    int oldest = first;
    for (int index = first; index < first + BUCKET_SIZE; index++) {
      if (entries[index] == 0) {
        return index;
      }
      oldest = ageAt(index) > ageAt(oldest) ? index : oldest;
    }
    return oldest;
  }

  private void clear(int index) {
    if (entries[index] != 0) {
      sizes[quotaOf(entries[index])]--;
      entries[index] = 0;
    }
  }

  private long ageAt(int index) {
    return Integer.toUnsignedLong(now - (int) entries[index]);
  }

  private int bucketOf(long hash) {
    return (int) (((hash & 0xFFFF_FFFFL) * buckets) >>> 32) * BUCKET_SIZE;
  }

  /** Returns a 24-bit fingerprint of the hash, which is never 0. */
  private static long fingerprintOf(long hash) {
    return Math.max(1, hash >>> 40);
  }

  private static int quotaOf(long entry) {
    return (int) (entry >>> 56);
  }
}
