package dev.flotilla.kv.state;

import dev.flotilla.kv.engine.HashedKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An index of records by expiry time. The index is derived from the records, so it is not part of
 * the state hash. A cached lower bound of the earliest entry avoids a read when nothing is due, and
 * lets scans skip the tombstones of removed entries.
 */
public final class ExpiryIndex {
  private static final byte[] EMPTY = new byte[0];
  private static final Due NONE_DUE = new Due(List.of(), /* isCut= */ false);

  /** The size of the keys that a scan reads beyond those that were asked for. */
  private static final int BACKLOG_BYTES = 24 << 10;

  /** An index entry whose expiry time has been reached. */
  public record DueEntry(long atMillis, byte[] recordKey) {}

  /**
   * The first entries that have expired, earliest first.
   *
   * @param isCut whether the size of the keys has ended the list, so that more may have expired
   */
  public record Due(List<DueEntry> entries, boolean isCut) {}

  /** A listener that is called before an entry is added ({@code present} is true) or removed. */
  public interface Listener {
    void beforeChange(byte[] indexKey, boolean present);
  }

  private final ReplicatedState state;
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

  /** The entries that were added during a {@link #forEachDue} of several steps, or else null. */
  private @Nullable Set<HashedKey> addedMeanwhile;

  public ExpiryIndex(ReplicatedState state) {
    this.state = state;
    this.staged = state.stagedWrites();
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
    if (addedMeanwhile != null) {
      addedMeanwhile.add(new HashedKey(key));
    }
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

  /**
   * Passes up to {@code limit} entries that have expired at the given time, earliest first, in
   * steps of a limited size. The consumer may remove them, and add others, which are not passed. So
   * the size of the steps affects no result.
   */
  public void forEachDue(long clockMillis, int limit, Consumer<List<DueEntry>> step) {
    Due first = due(clockMillis, limit);
    if (!first.isCut()) {
      step.accept(first.entries());
      return;
    }
    Set<HashedKey> added = new HashSet<>();
    addedMeanwhile = added;
    try {
      step.accept(first.entries());
      DueEntry last = first.entries().getLast();
      int[] left = {limit - first.entries().size()};
      state.scanInSteps(
          RecordKeys.after(RecordKeys.expiry(last.atMillis(), last.recordKey())),
          RecordKeys.expiry(clockMillis + 1, EMPTY),
          Integer.MAX_VALUE,
          records -> {
            List<DueEntry> entries =
                records.stream()
                    .map(ReplicatedState.Stored::key)
                    .filter(key -> !added.contains(new HashedKey(key)))
                    .limit(left[0])
                    .map(ExpiryIndex::entryOf)
                    .toList();
            step.accept(entries);
            left[0] -= entries.size();
            return left[0] > 0;
          });
    } finally {
      addedMeanwhile = null;
    }
  }

  private static DueEntry entryOf(byte[] indexKey) {
    return new DueEntry(RecordKeys.expiryMillis(indexKey), RecordKeys.expiringRecord(indexKey));
  }

  /** Returns up to {@code limit} entries that have expired at the given time. */
  public Due due(long clockMillis, int limit) {
    if (clockMillis < floorMillis) {
      return NONE_DUE;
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
    long bytes = 0;
    for (byte[] key : backlog) {
      if (RecordKeys.expiryMillis(key) > clockMillis || due.size() == limit) {
        break;
      }
      due.add(entryOf(key));
      bytes += key.length;
    }
    return new Due(due, due.size() < limit && bytes >= ReplicatedState.STEP_BYTES);
  }

  private void readBacklog(long clockMillis, int limit) {
    backlog.clear();
    long from = floorMillis;
    floorMillis = Long.MAX_VALUE;
    int[] extraBytes = {0};
    int[] bytes = {0};
    // The scan stays within the index's area (its key prefix).
    staged.scanArea(
        RecordKeys.expiry(from, EMPTY),
        null,
        (key, value) -> {
          long atMillis = RecordKeys.expiryMillis(key);
          floorMillis = Math.min(floorMillis, atMillis);
          extraBytes[0] += backlog.size() < limit ? 0 : key.length;
          bytes[0] += key.length;
          return atMillis <= clockMillis
              && extraBytes[0] <= BACKLOG_BYTES
              && backlog.add(key)
              && bytes[0] < ReplicatedState.STEP_BYTES;
        });
  }

  public OptionalLong earliestMillis() {
    if (!floorExact) {
      due(Math.max(0, floorMillis), 0);
    }
    return floorMillis == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(floorMillis);
  }
}
