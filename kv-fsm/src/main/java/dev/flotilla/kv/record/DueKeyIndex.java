package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.kv.state.StateDigest;
import dev.flotilla.proto.kv.v1.DueKeyPage;
import dev.flotilla.proto.kv.v1.ListDueKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * An index of Redis hashes by the time at which they have expired fields to remove ({@link
 * FieldExpiry#dueAt}). The balancers implement Redis's hashes, so they poll this list and remove
 * the fields. The index is derived from the records, and is not part of the state hash.
 */
public final class DueKeyIndex implements KeyListener {
  private static final int MAX_PAGE_ENTRIES = 128;
  private static final int TIME_OFFSET = KeyCodec.DUE_KEYS.length;
  private static final int KEY_OFFSET = TIME_OFFSET + Long.BYTES;
  private static final byte[] EMPTY = new byte[0];
  private static final byte[] END = entry(Long.MAX_VALUE, EMPTY);

  private final ReplicatedState state;

  /** A lower bound of all entries, so that a scan need not pass the tombstones of removed ones. */
  private byte[] floor = KeyCodec.DUE_KEYS;

  public DueKeyIndex(ReplicatedState state) {
    this.state = state;
  }

  /** Resets the cached lower bound. Must be called after loading the state. */
  public void load() {
    floor = KeyCodec.DUE_KEYS;
  }

  /** Returns a data record's index entry, or null. Only Redis's databases are indexed. */
  static byte @Nullable [] entryOf(byte[] key, @Nullable DataRecord record) {
    FieldExpiry fields = record == null ? null : record.fieldExpiry();
    return fields == null || fields.dueAt() == 0 || Databases.of(key) == Databases.NONE
        ? null
        : entry(fields.dueAt(), key);
  }

  private static byte[] entry(long dueAtMillis, byte[] key) {
    return ByteBuffer.allocate(KEY_OFFSET + key.length)
        .put(KeyCodec.DUE_KEYS)
        .putLong(dueAtMillis)
        .put(key)
        .array();
  }

  @Override
  public void beforeReplace(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after) {
    byte[] removed = entryOf(key, before);
    byte[] added = entryOf(key, after);
    if (Arrays.equals(removed, added)) {
      return;
    }
    if (removed != null) {
      state.stagedWrites().delete(removed);
    }
    if (added != null) {
      state.stagedWrites().putNew(added, EMPTY);
      floor = Arrays.compareUnsigned(added, floor) < 0 ? added : floor;
    }
  }

  /**
   * Returns a page of due keys. Keys in slots that the group does not serve are omitted but count
   * against the limit, so a page may be empty.
   */
  public DueKeyPage list(ListDueKeys query, long nowMillis, IntPredicate serves) {
    int limit = Math.clamp(query.getLimit(), 1, MAX_PAGE_ENTRIES);
    List<byte[]> entries = scan(query.getFrom().toByteArray(), limit + 1, nowMillis);
    DueKeyPage.Builder page = DueKeyPage.newBuilder();
    for (int i = 0; i < entries.size(); i++) {
      byte[] entry = entries.get(i);
      byte[] key = Arrays.copyOfRange(entry, KEY_OFFSET, entry.length);
      if (timeOf(entry) > nowMillis) {
        page.setNextDueMillis(timeOf(entry) - nowMillis);
      } else if (i == limit) {
        page.setNext(ByteString.copyFrom(entry));
      } else if (serves.test(KeyCodec.slotOf(key))) {
        page.addKeys(KeyCodec.userKey(key));
      }
    }
    return page.build();
  }

  /** Reads entries up to the first that is not due. */
  private List<byte[]> scan(byte[] cursor, int limit, long nowMillis) {
    boolean fromFloor = Arrays.compareUnsigned(cursor, floor) <= 0;
    byte[] from = fromFloor ? floor : cursor;
    List<byte[]> entries = new ArrayList<>();
    if (Arrays.compareUnsigned(from, END) < 0) {
      state.scanWithinPrefix(
          from,
          END,
          (entry, _) -> entries.add(entry) && entries.size() < limit && timeOf(entry) <= nowMillis);
    }
    if (fromFloor) {
      floor = entries.isEmpty() ? END : entries.getFirst();
    }
    return entries;
  }

  private static long timeOf(byte[] entry) {
    return RecordKeys.getLong(entry, TIME_OFFSET);
  }

  /** Sums the hashes of all entries, for checking the index against the records. Slow. */
  public long digest() {
    long[] sum = {0};
    state.scanWithinPrefix(
        KeyCodec.DUE_KEYS,
        END,
        (entry, value) -> {
          sum[0] += StateDigest.change(entry, null, value);
          return true;
        });
    return sum[0];
  }
}
