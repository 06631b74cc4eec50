package dev.flotilla.raft.env;

import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Random streams derived from one seed and their names. Equal seeds give equal numbers on every
 * machine. A second call with the same name starts the same stream again.
 */
public final class SeededStreams implements RandomStreams {
  private static final long FNV_OFFSET = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private final long seed;

  public SeededStreams(long seed) {
    this.seed = seed;
  }

  @Override
  public RandomGenerator stream(String name) {
    return new SplittableRandom(mix(seed ^ mix(hash(name))));
  }

  /** Computes the 64-bit FNV-1a hash. The 32 bits of {@link String#hashCode} are too few. */
  private static long hash(String name) {
    long hash = FNV_OFFSET;
    for (int i = 0; i < name.length(); i++) {
      hash = (hash ^ name.charAt(i)) * FNV_PRIME;
    }
    return hash;
  }

  /** Applies the finalizer of MurmurHash3, so that similar seeds give unrelated streams. */
  private static long mix(long value) {
    long z = value;
    z = (z ^ (z >>> 33)) * 0xff51afd7ed558ccdL;
    z = (z ^ (z >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return z ^ (z >>> 33);
  }
}
