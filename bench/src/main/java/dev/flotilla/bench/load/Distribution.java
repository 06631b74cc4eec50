package dev.flotilla.bench.load;

import java.util.SplittableRandom;

/** Key access distributions, named as in YCSB. */
public enum Distribution {
  /** All keys are equally likely. */
  UNIFORM,
  /** A few hot keys, spread over the whole range. */
  ZIPFIAN,
  /** Zipfian, with the newest keys as the hottest. */
  LATEST;

  private static final long ZIPFIAN_ITEMS = 10_000_000_000L;
  private static final long GOLDEN_RATIO = 0x9E37_79B9_7F4A_7C15L;

  /** Chooses key numbers. Not thread-safe. */
  @FunctionalInterface
  interface Chooser {
    /**
     * Returns a key number from 0 (inclusive) to {@code count} (exclusive).
     *
     * @param count the current number of keys, which is at least 1 and may grow between calls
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
   * Spreads the hot keys over the whole range, like YCSB's scrambled Zipfian generator: a Zipfian
   * rank out of ten billion is hashed onto the keys. The hottest key therefore gets 3.8% of the
   * accesses regardless of the key count. The count determines which keys are hot, so it should
   * stay constant.
   */
  static int scrambled(long rank, int count) {
    return (int) (((rank * GOLDEN_RATIO) >>> 33) % count);
  }
}
