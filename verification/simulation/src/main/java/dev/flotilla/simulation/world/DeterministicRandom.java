package dev.flotilla.simulation.world;

/**
 * A counter-based random number generator. Each number is a pure function of the seed, a stream id
 * that identifies its purpose, and an index. Removing one event from a simulation run therefore
 * does not change the numbers of unrelated events.
 */
public final class DeterministicRandom {
  private static final long GOLDEN_GAMMA = 0x9e3779b97f4a7c15L;

  private final long seed;

  public DeterministicRandom(long seed) {
    this.seed = mix(seed + GOLDEN_GAMMA);
  }

  /** Returns the n-th random number of a stream. */
  public long longAt(long stream, long n) {
    return mix(seed ^ mix(stream * GOLDEN_GAMMA ^ mix(n + GOLDEN_GAMMA)));
  }

  /** Maps a random number to a fraction in [0, 1). */
  public static double toFraction(long bits) {
    return (bits >>> 11) * 0x1.0p-53;
  }

  /** Derives another random number from the given one. */
  public static long next(long bits) {
    return mix(bits + GOLDEN_GAMMA);
  }

  /** Maps a random number to the range [0, bound). */
  public static long below(long bits, long bound) {
    return bound <= 1 ? 0 : Long.remainderUnsigned(bits, bound);
  }

  /** The finalizer of SplitMix64. */
  private static long mix(long value) {
    long z = value;
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
