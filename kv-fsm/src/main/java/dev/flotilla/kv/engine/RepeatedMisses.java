package dev.flotilla.kv.engine;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;

/**
 * Estimates which misses a larger cache would have avoided, from a sample of the missed keys. Work
 * that reads each record once, such as a move or a mass deletion, has none. Not thread-safe.
 */
final class RepeatedMisses {
  private static final int SAMPLE_ONE_IN = 32;
  private static final int CACHE_BYTES_PER_KEY = 2_048;
  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  private final int[] fingerprints;

  RepeatedMisses(int cacheBytes) {
    fingerprints = new int[Math.ceilDiv(cacheBytes, CACHE_BYTES_PER_KEY)];
  }

  /** Returns how many repeated misses this miss stands for. */
  int countFor(byte[] key) {
    long hash = XXH3.hashBytesToLong(key);
    if (Math.floorMod(hash, SAMPLE_ONE_IN) != 0) {
      return 0;
    }
    int index = Math.floorMod(hash / SAMPLE_ONE_IN, fingerprints.length);
    int fingerprint = (int) (hash >>> Integer.SIZE);
    boolean isRepeated = fingerprints[index] == fingerprint;
    fingerprints[index] = fingerprint;
    return isRepeated ? SAMPLE_ONE_IN : 0;
  }
}
