package dev.flotilla.kv;

import dev.flotilla.slot.Slots;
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
  private static final int KEPT = 512;

  /** Bounds the work of one call of {@link #countAll}. No balancer reports this many requests. */
  private static final int MAX_REPORTED = 1 << 20;

  /**
   * The busiest slot of a sampling interval.
   *
   * @param requests the estimated number of requests to all slots
   * @param share the busiest slot's fraction of the requests, from 0 to 1
   */
  public record Busiest(long requests, int slot, double share) {}

  // Used by the counting thread only.
  private int skip;

  // Guarded by this.
  private int random = 1;
  private final short[] kept = new short[KEPT];
  private long samples;
  private long reported;

  void count(int slot) {
    if (--skip <= 0) {
      sample(slot);
    }
  }

  /**
   * Takes a sample and picks a random gap to the next. With a fixed gap, a client that cycles
   * through its keys would appear to use only some of them.
   */
  private synchronized void sample(int slot) {
    skip = 1 + next(2 * PERIOD - 1);
    keep(slot);
  }

  /** Counts requests that a balancer has served from its cache, given a sample of their slots. */
  synchronized void countAll(int requests, List<Integer> slots) {
    reported += requests;
    if (!slots.isEmpty()) {
      for (int left = (Math.min(requests, MAX_REPORTED) + next(PERIOD)) / PERIOD;
          left > 0;
          left--) {
        keep(Math.floorMod(slots.get(next(slots.size())), Slots.COUNT));
      }
    }
  }

  /** Returns the total number of requests passed to {@link #countAll}. */
  synchronized long reported() {
    return reported;
  }

  private void keep(int slot) {
    // Reservoir sampling makes the samples represent the whole interval, not just its end.
    long place = samples < KEPT ? samples : next((int) Math.min(samples + 1, Integer.MAX_VALUE));
    if (place < KEPT) {
      kept[(int) place] = (short) slot;
    }
    samples++;
  }

  /**
   * Returns a pseudorandom number below the bound. Uses xorshift, because a state machine has no
   * source of randomness.
   */
  private int next(int bound) {
    random ^= random << 13;
    random ^= random >>> 17;
    random ^= random << 5;
    return (int) ((Integer.toUnsignedLong(random) * bound) >>> 32);
  }

  /** Returns the busiest slot since the previous call, and starts a new interval. */
  public Busiest take() {
    short[] slots;
    long taken;
    synchronized (this) {
      taken = samples;
      slots = Arrays.copyOf(kept, (int) Math.min(taken, KEPT));
      samples = 0;
    }
    Arrays.sort(slots);
    int slot = 0;
    int most = 0;
    for (int from = 0, to = 0; from < slots.length; from = to) {
      while (to < slots.length && slots[to] == slots[from]) {
        to++;
      }
      if (to - from > most) {
        most = to - from;
        slot = slots[from];
      }
    }
    return new Busiest(taken * PERIOD, slot, most / (double) Math.max(1, slots.length));
  }
}
