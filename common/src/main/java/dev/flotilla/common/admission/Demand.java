package dev.flotilla.common.admission;

import java.util.BitSet;
import java.util.concurrent.TimeUnit;

/**
 * What a request asks of the cluster.
 *
 * @param groups the ids of the groups that it needs, as far as they are known. Never modified
 * @param units its cost: one for each key, or for each {@value #UNIT_BYTES} bytes if that is more
 */
public record Demand(BitSet groups, Kind kind, int units) {
  /** The most keys of a request that is not bulk work. */
  public static final int MAX_SMALL_KEYS = 16;

  private static final int MAX_SMALL_BYTES = 8 << 10;
  private static final int UNIT_BYTES = 384;

  /** No group has the id 0, which stands for the groups of requests without keys. */
  static final BitSet NO_KEYS = BitSet.valueOf(new long[] {1});

  /**
   * The kinds of work, which never wait for each other in the queue. Small reads and writes have
   * the same priority, but not the same latency, and a group may answer only one of them.
   */
  public enum Kind {
    READ(/* targetDelayMillis= */ 50, /* leastUnits= */ 64, /* idleUnits= */ 256),
    WRITE(/* targetDelayMillis= */ 50, /* leastUnits= */ 64, /* idleUnits= */ 256),
    /** Many keys or large values, read or written. It yields to the other kinds. */
    BULK(/* targetDelayMillis= */ 250, /* leastUnits= */ 8, /* idleUnits= */ 128);

    /** How much longer than without load a request may take before its window shrinks. */
    final long targetDelayNanos;

    /** The least size of a window. That of small requests is enough for group commit. */
    final int leastUnits;

    /** The size of a window that is hardly used. */
    final int idleUnits;

    Kind(int targetDelayMillis, int leastUnits, int idleUnits) {
      this.targetDelayNanos = TimeUnit.MILLISECONDS.toNanos(targetDelayMillis);
      this.leastUnits = leastUnits;
      this.idleUnits = idleUnits;
    }
  }

  public Demand {
    groups = groups.isEmpty() ? NO_KEYS : groups;
  }

  /** Returns the demand of a request with so many distinct keys and bytes. */
  public static Demand of(BitSet groups, boolean isBulk, boolean writes, int keys, long bytes) {
    Kind kind = isBulk ? Kind.BULK : writes ? Kind.WRITE : Kind.READ;
    return new Demand(groups, kind, unitsOf(keys, bytes));
  }

  /** Returns the demand of a request for one key. */
  public static Demand ofKey(int group, boolean writes, long bytes) {
    BitSet groups = new BitSet();
    groups.set(group);
    return of(groups, isBulk(/* keys= */ 1, bytes), writes, /* keys= */ 1, bytes);
  }

  /** Returns whether it is bulk work if a client sends so many keys at once, or such a command. */
  public static boolean isBulk(int keys, long commandBytes) {
    return keys > MAX_SMALL_KEYS || commandBytes > MAX_SMALL_BYTES;
  }

  public static int unitsOf(int keys, long bytes) {
    return (int) Math.max(Math.max(1, keys), bytes / UNIT_BYTES);
  }
}
