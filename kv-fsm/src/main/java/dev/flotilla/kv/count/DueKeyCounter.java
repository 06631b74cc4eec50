package dev.flotilla.kv.count;

import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.ReplicatedState;
import java.util.Arrays;

/**
 * Counts each Redis database's due keys (keys that have expired but are still stored), so that
 * queries during a mass expiry need not read every record. Queries scan the expiry index
 * incrementally, and writes update the in-memory counts for the range already scanned.
 */
public final class DueKeyCounter implements ExpiryIndex.Listener {
  private static final int ENTRIES_PER_QUERY = 10_000;
  private static final byte[] EMPTY = new byte[0];

  private final ReplicatedState state;
  private DatabaseTotals totals = new DatabaseTotals();

  /** The totals cover exactly the index entries below this key. */
  private byte[] end = indexKeyAt(0);

  DueKeyCounter(ReplicatedState state) {
    this.state = state;
  }

  void reset() {
    totals = new DatabaseTotals();
    end = indexKeyAt(0);
  }

  DatabaseTotals totals() {
    return totals;
  }

  @Override
  public void beforeChange(byte[] indexKey, boolean present) {
    // Count only actual changes, because the index may add an entry that it already has, or remove
    // one that it lacks. This happens with keys that a transaction has locked: the entry is removed
    // only if the key becomes due while locked, and is added back on unlocking.
    if (isCounted(indexKey) && (state.get(indexKey) != null) != present) {
      count(present ? 1 : -1, indexKey);
    }
  }

  /** Returns true if both record keys are in one database that is known to have no due keys. */
  public boolean noneExpiredBetween(byte[] first, byte[] last, ExpiryIndex expiry, long nowMillis) {
    int database = Databases.of(first);
    return database != Databases.NONE
        && database == Databases.of(last)
        && advance(expiry, nowMillis)
        && totals.keys(database) == 0;
  }

  /** Scans one step. Returns whether the totals now cover exactly the entries that are due. */
  boolean advance(ExpiryIndex expiry, long nowMillis) {
    byte[] target = indexKeyAt(nowMillis + 1);
    if (isCounted(target)) {
      // A query with a later time has run first. Subtract the entries that are not yet due at this
      // query's time, or start over if they are too many for one step.
      if (Arrays.equals(scan(-1, target, end), end)) {
        end = target;
      } else {
        reset();
      }
    } else {
      // Starting at the earliest entry skips the tombstones of removed entries.
      byte[] earliest = indexKeyAt(expiry.earliestMillis().orElse(Long.MAX_VALUE));
      end = scan(1, isCounted(earliest) ? end : earliest, target);
    }
    return Arrays.equals(end, target);
  }

  /** Counts a limited number of entries, and returns the key at which it has stopped. */
  private byte[] scan(int sign, byte[] from, byte[] to) {
    byte[][] reached = {to};
    int[] remaining = {ENTRIES_PER_QUERY};
    if (Arrays.compareUnsigned(from, to) < 0) {
      state.scanWithinPrefix(
          from,
          to,
          (key, _) -> {
            if (remaining[0]-- == 0) {
              reached[0] = key;
              return false;
            }
            count(sign, key);
            return true;
          });
    }
    return reached[0];
  }

  private void count(int sign, byte[] indexKey) {
    int database = databaseOf(RecordKeys.expiringRecord(indexKey));
    if (database != Databases.NONE) {
      totals.add(sign, database, RecordKeys.expiryMillis(indexKey));
    }
  }

  /** Returns an expiring record's database, or {@code Databases.NONE}, as for a session. */
  static int databaseOf(byte[] recordKey) {
    return RecordKind.of(recordKey).countedKeys() > 0 ? Databases.of(recordKey) : Databases.NONE;
  }

  private boolean isCounted(byte[] indexKey) {
    return Arrays.compareUnsigned(indexKey, end) < 0;
  }

  private static byte[] indexKeyAt(long millis) {
    return RecordKeys.expiry(millis, EMPTY);
  }
}
