package dev.flotilla.kv;

import dev.flotilla.slot.Slots;
import java.util.Arrays;
import java.util.List;

/**
 * Samples the slots of a group's requests, to find the busiest. It is no part of the replicated
 * state. One thread counts single requests, and any may do the rest.
 */
public final class SlotSampler {
  /** The mean number of requests for each sample. */
  static final int PERIOD = 8;

  /** Enough to know a share to about four percentage points. */
  private static final int KEPT = 512;

  /** Bounds the work of one report, which no balancer reaches. */
  private static final int MAX_REPORTED = 1 << 20;

  /**
   * @param requests an estimate
   * @param share of the busiest slot, from 0 to 1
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

  /** Gaps vary, or a client that goes through its keys in turn would seem to use only some. */
  private synchronized void sample(int slot) {
    skip = 1 + next(2 * PERIOD - 1);
    keep(slot);
  }

  /** Counts requests that were served elsewhere, of which these slots are a sample. */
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

  /** All that {@link #countAll} has counted. */
  synchronized long reported() {
    return reported;
  }

  private void keep(int slot) {
    // Reservoir sampling: the kept samples stand for the whole time, not for its last moment.
    long place = samples < KEPT ? samples : next((int) Math.min(samples + 1, Integer.MAX_VALUE));
    if (place < KEPT) {
      kept[(int) place] = (short) slot;
    }
    samples++;
  }

  /** Xorshift, because a state machine has no source of randomness. */
  private int next(int bound) {
    random ^= random << 13;
    random ^= random >>> 17;
    random ^= random << 5;
    return (int) ((Integer.toUnsignedLong(random) * bound) >>> 32);
  }

  /** The busiest slot since the previous call. */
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
