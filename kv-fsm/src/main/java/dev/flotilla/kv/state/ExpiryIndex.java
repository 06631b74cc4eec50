package dev.flotilla.kv.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;

/**
 * An index of records by expiry time. The index is derived from the records, so it is not part of
 * the state hash. A cached lower bound of the earliest entry avoids a read when nothing is due, and
 * lets scans skip the tombstones of removed entries.
 */
public final class ExpiryIndex {
  private static final byte[] EMPTY = new byte[0];

  /** The size of the keys that a scan reads beyond those that were asked for. */
  private static final int BACKLOG_BYTES = 24 << 10;

  /** An index entry whose expiry time has been reached. */
  public record DueEntry(long atMillis, byte[] recordKey) {}

  /** A listener that is called before an entry is added ({@code present} is true) or removed. */
  public interface Listener {
    void beforeChange(byte[] indexKey, boolean present);
  }

  private final WriteBatch staged;

  private Listener listener = (_, _) -> {};

  /** Lower bound of all entries' times; MAX_VALUE when there are none. */
  private long floorMillis;

  /** Whether the floor is the time of an existing entry, or there are no entries. */
  private boolean floorExact;

  private long additions;

  /**
   * The first entries of the index, without a gap, while there is a backlog of due ones. Starting a
   * scan costs as much as removing dozens of records, so one scan serves many log entries.
   */
  private final NavigableSet<byte[]> backlog = new TreeSet<>(Arrays::compareUnsigned);

  private long backlogRollbacks;

  public ExpiryIndex(WriteBatch staged) {
    this.staged = staged;
  }

  public void setListener(Listener listener) {
    this.listener = listener;
  }

  /** Resets the cached bound. Call when the stored state is replaced, as by a snapshot. */
  public void load() {
    backlog.clear();
    floorMillis = 0;
    floorExact = false;
  }

  /** Returns the number of calls of {@link #add} on this instance. */
  long additions() {
    return additions;
  }

  public void add(long atMillis, byte[] recordKey) {
    additions++;
    byte[] key = RecordKeys.expiry(atMillis, recordKey);
    listener.beforeChange(key, /* present= */ true);
    staged.putNew(key, EMPTY);
    if (!backlog.isEmpty() && Arrays.compareUnsigned(key, backlog.last()) < 0) {
      backlog.tailSet(key).clear();
    }
    if (atMillis <= floorMillis) {
      floorMillis = atMillis;
      floorExact = true;
    }
  }

  public void remove(long atMillis, byte[] recordKey) {
    byte[] key = RecordKeys.expiry(atMillis, recordKey);
    listener.beforeChange(key, /* present= */ false);
    staged.delete(key);
    if (!backlog.isEmpty()) {
      backlog.remove(key);
    }
    if (atMillis == floorMillis) {
      floorExact = false;
    }
  }

  /** Returns up to {@code limit} entries that have expired at the given time, earliest first. */
  public List<DueEntry> due(long clockMillis, int limit) {
    if (clockMillis < floorMillis) {
      return List.of();
    }
    if (backlogRollbacks != staged.rollbacks()) {
      backlogRollbacks = staged.rollbacks();
      backlog.clear();
    }
    if (backlog.size() < Math.max(1, limit)) {
      readBacklog(clockMillis, limit);
    } else {
      floorMillis = RecordKeys.expiryMillis(backlog.first());
    }
    floorExact = true;
    List<DueEntry> due = new ArrayList<>();
    for (byte[] key : backlog) {
      long atMillis = RecordKeys.expiryMillis(key);
      if (atMillis > clockMillis || due.size() == limit) {
        break;
      }
      due.add(new DueEntry(atMillis, RecordKeys.expiringRecord(key)));
    }
    return due;
  }

  private void readBacklog(long clockMillis, int limit) {
    backlog.clear();
    long from = floorMillis;
    floorMillis = Long.MAX_VALUE;
    int[] extraBytes = {0};
    // The scan stays within the index's area (its key prefix).
    staged.scanArea(
        RecordKeys.expiry(from, EMPTY),
        null,
        (key, value) -> {
          long atMillis = RecordKeys.expiryMillis(key);
          floorMillis = Math.min(floorMillis, atMillis);
          extraBytes[0] += backlog.size() < limit ? 0 : key.length;
          return atMillis <= clockMillis && extraBytes[0] <= BACKLOG_BYTES && backlog.add(key);
        });
  }

  public OptionalLong earliestMillis() {
    if (!floorExact) {
      due(Math.max(0, floorMillis), 0);
    }
    return floorMillis == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(floorMillis);
  }
}
