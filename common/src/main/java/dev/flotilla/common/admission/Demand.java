package dev.flotilla.common.admission;

import java.util.BitSet;

/**
 * What a request asks of the cluster.
 *
 * @param groups the ids of the groups that it needs, as far as they are known. Never modified
 * @param units its cost: one for each key, or for each {@value #UNIT_BYTES} bytes if that is more
 */
public record Demand(BitSet groups, Kind kind, boolean writes, int units) {
  /** The most keys of a request that is not bulk work. */
  public static final int MAX_SMALL_KEYS = 16;

  private static final int MAX_SMALL_BYTES = 8 << 10;
  private static final int UNIT_BYTES = 384;

  /** The kinds of work that never wait for each other in the queue. */
  public enum Kind {
    READ,
    WRITE,
    /** Many keys or large values, read or written. */
    BULK
  }

  /** Returns the demand of a request with so many distinct keys, bytes and commands. */
  public static Demand of(BitSet groups, boolean writes, int keys, long bytes, int commands) {
    Kind kind = isBulk(keys, bytes, commands) ? Kind.BULK : writes ? Kind.WRITE : Kind.READ;
    return new Demand(groups, kind, writes, unitsOf(keys, bytes));
  }

  /** Returns the demand of a request for one key. */
  public static Demand ofKey(int group, boolean writes, long bytes) {
    BitSet groups = new BitSet();
    groups.set(group);
    return of(groups, writes, /* keys= */ 1, bytes, /* commands= */ 1);
  }

  public static boolean isBulk(int keys, long bytes, int commands) {
    return keys > MAX_SMALL_KEYS || bytes > MAX_SMALL_BYTES * (long) commands;
  }

  public static int unitsOf(int keys, long bytes) {
    return (int) Math.max(Math.max(1, keys), bytes / UNIT_BYTES);
  }

  public Demand asBulk() {
    return new Demand(groups, Kind.BULK, writes, units);
  }
}
