package dev.flotilla.bench.load;

import java.util.SplittableRandom;

/** Key access distributions, named as in YCSB. */
public enum Distribution {
  /** Every key equally often. */
  UNIFORM,
  /** A few hot keys, spread over the whole range. */
  ZIPFIAN,
  /** Zipfian, with the newest keys as the hottest. */
  LATEST;

  private static final long ZIPFIAN_ITEMS = 10_000_000_000L;
  private static final long GOLDEN_RATIO = 0x9E37_79B9_7F4A_7C15L;

  /** Draws keys; used by one thread. */
  @FunctionalInterface
  interface Chooser {
    /**
     * A number from 0 up to, and not including, {@code count}.
     *
     * @param count how many keys there are now, 1 or more; it may grow from call to call
     */
    int next(int count);
  }

  Chooser chooser(SplittableRandom random) {
    Zipfian numbers = new Zipfian(random);
    return switch (this) {
      case UNIFORM -> random::nextInt;
      case ZIPFIAN -> count -> scrambled(numbers.next(ZIPFIAN_ITEMS), count);
      case LATEST -> count -> count - 1 - (int) numbers.next(count);
    };
  }

  /**
   * Spreads the hot keys over the whole range as YCSB does: a zipfian number out of ten billion is
   * hashed onto the keys. So the hottest key gets 3.8 % of the draws however many keys there are.
   * Which ones are hot depends on the count, so it should stay the same.
   */
  static int scrambled(long rank, int count) {
    return (int) (((rank * GOLDEN_RATIO) >>> 33) % count);
  }
}
