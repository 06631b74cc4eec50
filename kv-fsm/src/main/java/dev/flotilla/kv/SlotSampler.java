package dev.flotilla.kv;

import dev.flotilla.common.slot.Slots;
import java.util.Arrays;
import java.util.List;

/**
 * Samples the slots of a group's requests to find the busiest slot. The samples are not part of the
 * replicated state. Only one thread may call {@link #count}; the other methods are thread-safe.
 */
public final class SlotSampler {
  /** The mean number of requests per sample. */
  static final int PERIOD = 8;

  /** The number of samples retained, enough to estimate a share to about four percentage points. */
  private static final int RESERVOIR_SIZE = 512;

  /** Bounds the work of {@link #countCachedReads}. No balancer reports this many requests. */
  private static final int MAX_CACHED_READS = 1 << 20;

  /** An interval's busiest slot, with its share, from 0 to 1, of the estimated requests. */
  public record BusiestSlot(long requests, int slot, double share) {}

  // Used by the counting thread only.
  private int untilNextSample;

  // Guarded by this.
  private int random = 1;
  private final short[] reservoir = new short[RESERVOIR_SIZE];
  private long samples;

  void count(int slot) {
    if (--untilNextSample <= 0) {
      sample(slot);
    }
  }

  /**
   * Takes a sample and picks a random gap to the next. With a fixed gap, a client that cycles
   * through its keys would appear to use only some of them.
   */
  private synchronized void sample(int slot) {
    untilNextSample = 1 + nextRandom(2 * PERIOD - 1);
    addSample(slot);
  }

  /** Counts requests that a balancer has served from its cache, given a sample of their slots. */
  synchronized void countCachedReads(int requests, List<Integer> slots) {

    if (!slots.isEmpty()) {
      for (int left = (Math.min(requests, MAX_CACHED_READS) + nextRandom(PERIOD)) / PERIOD;
          left > 0;
          left--) {
        addSample(Math.floorMod(slots.get(nextRandom(slots.size())), Slots.COUNT));
      }
    }
  }

  private void addSample(int slot) {
    // Reservoir sampling makes the samples represent the whole interval, not just its end.
    long index =
        samples < RESERVOIR_SIZE
            ? samples
            : nextRandom((int) Math.min(samples + 1, Integer.MAX_VALUE));
    if (index < RESERVOIR_SIZE) {
      reservoir[(int) index] = (short) slot;
    }
    samples++;
  }

  /** Uses xorshift, because a state machine has no source of randomness. */
  private int nextRandom(int bound) {
    random ^= random << 13;
    random ^= random >>> 17;
    random ^= random << 5;
    return (int) ((Integer.toUnsignedLong(random) * bound) >>> 32);
  }

  /** Returns the busiest slot since the previous call, and starts a new interval. */
  public BusiestSlot take() {
    short[] slots;
    long taken;
    synchronized (this) {
      taken = samples;
      slots = Arrays.copyOf(reservoir, (int) Math.min(taken, RESERVOIR_SIZE));
      samples = 0;
    }
    Arrays.sort(slots);
    int slot = 0;
    int maxCount = 0;
    for (int from = 0, to = 0; from < slots.length; from = to) {
      while (to < slots.length && slots[to] == slots[from]) {
        to++;
      }
      if (to - from > maxCount) {
        maxCount = to - from;
        slot = slots[from];
      }
    }
    return new BusiestSlot(taken * PERIOD, slot, maxCount / (double) Math.max(1, slots.length));
  }
}
