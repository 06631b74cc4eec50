package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyListener;
import dev.flotilla.kv.record.RangeLockRecord;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.List;
import dev.flotilla.proto.kv.v1.QueryResult;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Snapshots of the keys' names, with which a long listing is one instant although its {@linkplain
 * RangeSteps range lock} has ended. A snapshot is an undo log of the creations and removals since
 * the lock's grant, so it costs nothing to take.
 *
 * <p>Snapshots are not replicated state. A replica drops them when they grow too large or old, at a
 * flush, and when its slots change. The listing must then start again.
 */
final class NameSnapshots implements KeyListener {
  private static final int MAX_SNAPSHOTS = 8;
  private static final long MAX_BYTES = 8 << 20;
  private static final int ENTRY_BYTES = 96;
  private static final long MAX_AGE_MILLIS = 120_000;

  /** The names that match one lock, as they were under it. */
  final class Snapshot {
    private final RangeLockRecord lock;

    /** The keys whose presence has changed, and whether each was present. */
    private final NavigableMap<ByteString, Boolean> changed = new TreeMap<>(RangeOrder.BYTES);

    private long bytes;

    private Snapshot(RangeLockRecord lock) {
      this.lock = lock;
    }

    /** Returns the time by which a listing of this snapshot must judge expiry. */
    long millis() {
      return lock.lockedAtMillis();
    }

    private boolean isPresent(byte[] key, @Nullable DataRecord record) {
      return record != null
          && record.isLive(millis())
          && !state.locks().flushes().isFlushed(key, record);
    }

    private void record(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after) {
      boolean wasPresent = isPresent(key, before);
      ByteString name = KeyCodec.userKey(key);
      if (wasPresent != isPresent(key, after)
          && KeyPatterns.matches(lock.patterns(), name)
          && state.serves(Slots.of(name))) {
        boolean isUndone = changed.remove(name) != null;
        if (!isUndone) {
          changed.put(name, wasPresent);
        }
        bytes += (isUndone ? -1L : 1L) * (ENTRY_BYTES + name.size());
      }
    }

    /** Turns a page of the present names into one of the snapshot, within the query's limits. */
    QueryResult undo(List query, QueryResult page) {
      ByteString next = page.getNextKey();
      ByteString end = next.isEmpty() ? query.getTo() : next;
      NavigableSet<ByteString> names = new TreeSet<>(RangeOrder.BYTES);
      page.getKeysList().forEach(key -> names.add(key.getKey()));
      int restored = 0;
      for (Map.Entry<ByteString, Boolean> change : changed.tailMap(query.getFrom()).entrySet()) {
        if (restored > query.getLimit()
            || (!end.isEmpty() && RangeOrder.BYTES.compare(change.getKey(), end) >= 0)) {
          break;
        } else if (change.getValue()) {
          names.add(change.getKey());
          restored++;
        } else {
          names.remove(change.getKey());
        }
      }
      QueryResult.Builder result = page.toBuilder().clearKeys();
      long pageBytes = 0;
      for (ByteString name : names) {
        if (result.getKeysCount() == query.getLimit() || pageBytes >= query.getMaxBytes()) {
          return result.setNextKey(name).build();
        }
        result.addKeys(KeyInfo.newBuilder().setKey(name));
        pageBytes += name.size();
      }
      return result.build();
    }
  }

  private final KvState state;

  /** By the random number of the lock's attempt, oldest first. */
  private final SequencedMap<Long, Snapshot> snapshots = new LinkedHashMap<>();

  NameSnapshots(KvState state) {
    this.state = state;
  }

  /** Starts a snapshot. The lock must be granted, so that its keys have not changed since. */
  void take(long id, RangeLockRecord lock) {
    snapshots.put(id, new Snapshot(lock));
    if (snapshots.size() > MAX_SNAPSHOTS) {
      snapshots.pollFirstEntry();
    }
  }

  @Nullable Snapshot find(long id) {
    return snapshots.get(id);
  }

  void drop(long id) {
    snapshots.remove(id);
  }

  void clear() {
    snapshots.clear();
  }

  @Override
  public void beforeReplace(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after) {
    if (snapshots.isEmpty()) {
      return;
    }
    long bytes = 0;
    for (Snapshot snapshot : snapshots.values()) {
      snapshot.record(key, before, after);
      bytes += snapshot.bytes;
    }
    long oldestMillis = snapshots.firstEntry().getValue().millis();
    if (bytes > MAX_BYTES || state.clockMillis() - oldestMillis > MAX_AGE_MILLIS) {
      snapshots.pollFirstEntry();
    }
  }
}
