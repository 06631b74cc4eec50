package dev.flotilla.simulation.world;

/**
 * Random numbers that do not depend on the order of draws. Each is a function of the seed and of
 * its purpose, so removing one event from a run does not change the numbers of the others.
 */
public final class DeterministicRandom {
  private static final long GOLDEN = 0x9e3779b97f4a7c15L;

  private final long seed;

  public DeterministicRandom(long seed) {
    this.seed = mix(seed + GOLDEN);
  }

  /** The n-th number for a purpose. */
  public long roll(long purpose, long n) {
    return mix(seed ^ mix(purpose * GOLDEN ^ mix(n + GOLDEN)));
  }

  /** Converts a number to a fraction from 0 to 1, exclusive. */
  public static double share(long roll) {
    return (roll >>> 11) * 0x1.0p-53;
  }

  /** Derives another number. */
  public static long next(long roll) {
    return mix(roll + GOLDEN);
  }

  /** Converts a number to one from 0 to the bound, exclusive. */
  public static long below(long roll, long bound) {
    return bound <= 1 ? 0 : Long.remainderUnsigned(roll, bound);
  }

  /** The finalizer of SplitMix64. */
  private static long mix(long value) {
    long z = value;
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
