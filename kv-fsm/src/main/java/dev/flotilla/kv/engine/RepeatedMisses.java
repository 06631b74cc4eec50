package dev.flotilla.kv.engine;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;

/**
 * Estimates which misses a larger cache would have avoided, from a sample of the missed keys. Work
 * that reads each record once, such as a move or a mass deletion, has none. Not thread-safe.
 */
final class RepeatedMisses {
  /** One record is sampled for so many bytes, so that a few large ones are not overlooked. */
  private static final int SAMPLED_BYTES = 32 << 10;

  private static final int MAX_SAMPLE_ONE_IN = 32;
  private static final int CACHE_BYTES_PER_KEY = 2_048;
  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  private final int[] fingerprints;

  RepeatedMisses(int cacheBytes) {
    fingerprints = new int[Math.ceilDiv(cacheBytes, CACHE_BYTES_PER_KEY)];
  }

  /** Returns the size of the repeated misses that the miss of this record stands for. */
  long bytesFor(byte[] key, int recordBytes) {
    long hash = XXH3.hashBytesToLong(key);
    int sampleOneIn = Math.clamp(SAMPLED_BYTES / (recordBytes + 1), 1, MAX_SAMPLE_ONE_IN);
    if (Math.floorMod(hash, sampleOneIn) != 0) {
      return 0;
    }
    int index = Math.floorMod(hash / sampleOneIn, fingerprints.length);
    int fingerprint = (int) (hash >>> Integer.SIZE);
    boolean isRepeated = fingerprints[index] == fingerprint;
    fingerprints[index] = fingerprint;
    return isRepeated ? (long) sampleOneIn * recordBytes : 0;
  }
}
