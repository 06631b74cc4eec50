package dev.flotilla.kv.quota;

import dev.flotilla.proto.operation.QuotaLimits;
import java.util.Arrays;

/**
 * When the keys of evicting quotas were last read or written, in a table of fixed size. Time is the
 * number of uses so far. A key that finds no room takes the place of the oldest in its bucket, so
 * the keys that the table lacks are about the oldest of all. Keys are named by their {@code
 * KeyHash}.
 */
final class LastUses {
  /** The age of a key that the table lacks. */
  static final long UNKNOWN = Long.MAX_VALUE;

  private static final long[] NONE = {};

  /** A bucket fills one line of the processor's cache. */
  private static final int BUCKET = 8;

  /** Each time that so many uses have passed, older entries go, before their times wrap around. */
  private static final int MAX_AGE = 1 << 30;

  private final int buckets;

  /** Each is {@code quota(8) fingerprint(24) time(32)}, or 0. */
  private long[] entries = NONE;

  private final int[] sizes = new int[QuotaLimits.MAX_QUOTAS];
  private volatile boolean isActive;
  private int now;
  private int sampleFrom;

  LastUses(int memoryBytes) {
    buckets = Math.max(1, memoryBytes / (BUCKET * Long.BYTES));
  }

  boolean isActive() {
    return isActive;
  }

  /** The table takes memory only while it is active. */
  void setActive(boolean active) {
    if (active != isActive) {
      isActive = active;
      entries = active ? new long[buckets * BUCKET] : NONE;
      Arrays.fill(sizes, 0);
    }
  }

  /** Notes a use of a key of this quota. */
  void add(long hash, int quota) {
    int place = find(hash);
    if (place < 0) {
      place = oldestIn(bucketOf(hash));
    }
    clear(place);
    sizes[quota]++;
    entries[place] = (long) quota << 56 | fingerprintOf(hash) << 32 | Integer.toUnsignedLong(now);
    tick();
  }

  /** Notes a use of a key of which only the hash is known, if the table has it. */
  void renew(long hash) {
    int place = isActive() ? find(hash) : -1;
    if (place >= 0) {
      add(hash, quotaOf(entries[place]));
    }
  }

  void forget(long hash) {
    int place = find(hash);
    if (place >= 0) {
      clear(place);
    }
  }

  void forgetAll(int quota) {
    for (int place = 0; place < entries.length && sizes[quota] > 0; place++) {
      if (quotaOf(entries[place]) == quota) {
        clear(place);
      }
    }
  }

  /** The number of uses since the key's last one, or {@link #UNKNOWN}. */
  long ageOf(long hash) {
    int place = find(hash);
    return place < 0 ? UNKNOWN : ageAt(place);
  }

  /** How many keys of the quota the table has. */
  int size(int quota) {
    return sizes[quota];
  }

  /** The ages of up to so many keys of the quota, ascending. Their hashes choose them. */
  long[] sampleAges(int quota, int most) {
    long[] ages = new long[Math.min(most, sizes[quota])];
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
      for (int place = 0; place < entries.length; place++) {
        if (ageAt(place) > MAX_AGE) {
          clear(place);
        }
      }
    }
  }

  private int find(long hash) {
    int first = bucketOf(hash);
    long fingerprint = fingerprintOf(hash);
    for (int place = first; place < first + BUCKET; place++) {
      if ((entries[place] >>> 32 & 0xFF_FFFF) == fingerprint) {
        return place;
      }
    }
    return -1;
  }

  /** An empty place, if there is one. */
  private int oldestIn(int first) {
    int oldest = first;
    for (int place = first; place < first + BUCKET; place++) {
      if (entries[place] == 0) {
        return place;
      }
      oldest = ageAt(place) > ageAt(oldest) ? place : oldest;
    }
    return oldest;
  }

  private void clear(int place) {
    if (entries[place] != 0) {
      sizes[quotaOf(entries[place])]--;
      entries[place] = 0;
    }
  }

  private long ageAt(int place) {
    return Integer.toUnsignedLong(now - (int) entries[place]);
  }

  private int bucketOf(long hash) {
    return (int) (((hash & 0xFFFF_FFFFL) * buckets) >>> 32) * BUCKET;
  }

  /** Never 0. */
  private static long fingerprintOf(long hash) {
    return Math.max(1, hash >>> 40);
  }

  private static int quotaOf(long entry) {
    return (int) (entry >>> 56);
  }
}
