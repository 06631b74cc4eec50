package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.List;
import dev.flotilla.proto.kv.v1.LockedKey;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.ValueType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Lists one page of keys from the ordered key index. The page limits bound the work, so a listing
 * cannot delay the applying of log entries for long. A page ends before a key that is blocked by a
 * transaction's lock or intent.
 *
 * <p>Records are stored by slot and not in key order, so each costs a separate read. A listing of
 * names alone needs only the indexes.
 */
final class KeyListing {
  /** Records of a larger average size are not prefetched, because few of them fill a page. */
  private static final int MAX_PREFETCHED_BYTES = 4 << 10;

  private static final int MAX_KEYS = 1_000;
  private static final int MAX_BYTES = 1 << 20;

  /** Bounds the bytes read per page. Without a summary, even an unlisted value is read. */
  private static final int MAX_READ_BYTES = 8 << 20;

  /** A page ends after skipping this many keys that do not contain the requested infix. */
  private static final int MAX_SKIPPED_KEYS = 1_024;

  /** An infix is cut to this length, which is selective enough and bounds the work per key. */
  private static final int MAX_INFIX_BYTES = 32;

  /** The number of records whose size is sampled to estimate how many more to prefetch. */
  private static final int SAMPLE_KEYS = 8;

  private final KvEngine engine;
  private final KvState state;
  private final RecordStore records;
  private final long nowMillis;
  private final Query query;
  private final List list;
  private final KeyInterval range;
  private final String infix;
  private final QueryResult.Builder result;

  /** User keys in the range. If {@code truncated}, the last one starts the next page. */
  private final java.util.List<ByteString> names = new ArrayList<>();

  /** The keys of expired records, including all in this page, or null if each must be read. */
  private @Nullable Set<ByteString> expired;

  private int skipsLeft = MAX_SKIPPED_KEYS;
  private long nameBytes;
  private boolean truncated;
  private long pageBytes;
  private long readBytes;
  private ValueType lastType = ValueType.VALUE_TYPE_STRING;

  KeyListing(KvEngine engine, KvState state, RecordStore records, Query query, long nowMillis) {
    this.engine = engine;
    this.state = state;
    this.records = records;
    this.nowMillis = nowMillis;
    this.query = query;
    this.list = query.getList();
    ByteString requestedInfix = list.getInfix();
    this.infix =
        requestedInfix
            .substring(0, Math.min(requestedInfix.size(), MAX_INFIX_BYTES))
            .toString(StandardCharsets.ISO_8859_1);
    this.range = new KeyInterval(list.getFrom(), list.getTo().isEmpty() ? null : list.getTo());
    this.result =
        QueryExecutor.result(state, Status.STATUS_OK, nowMillis)
            // The frozen flag warns that the page omits slots that are being handed over.
            .setFrozen(state.slotMigrations().hasSlotsInHandover());
  }

  QueryResult run() {
    if (list.getLimit() < 1 || list.getLimit() > MAX_KEYS) {
      return invalid("the limit must be 1 to " + MAX_KEYS);
    }
    if (list.getMaxBytes() < 1 || list.getMaxBytes() > MAX_BYTES) {
      return invalid("a page has room for 1 to " + MAX_BYTES + " bytes");
    }
    ByteString end = range.end();
    if (!hasOnlyFlushedKeys()) {
      engine.scan(
          KeyCodec.orderedIndexKey(range.start()),
          end == null
              ? RecordKeys.endOfPrefix(KeyCodec.ORDERED_INDEX)
              : KeyCodec.orderedIndexKey(end),
          (key, _) -> collect(key));
    }
    int count = truncated ? names.size() - 1 : names.size();
    KeyLock lock = firstLock(truncated ? names.getLast() : end);
    KeyLock intent =
        query.getIgnoresLocks()
            ? null
            : records
                .intents()
                .firstWriteLock(
                    range.start(),
                    truncated ? names.getLast() : end,
                    names.subList(0, count),
                    state::serves);
    if (intent != null
        && (lock == null || RangeOrder.BYTES.compare(intent.key(), lock.key()) < 0)) {
      lock = intent;
    }
    if (list.getNamesOnly() && count > 0) {
      KeyInterval page = new KeyInterval(names.getFirst(), KeyInterval.after(names.get(count - 1)));
      // A client that lists keys in order to delete them throttles itself by this number.
      result.setMessagesPerDelete(state.watches().watchMessagesPerDelete(page, nowMillis));
    }
    expired = list.getNamesOnly() && query.getKnowsTypes() ? expiredRecords(count) : null;
    for (int i = 0; i < count; i++) {
      if (lock != null && RangeOrder.BYTES.compare(names.get(i), lock.key()) >= 0) {
        break;
      }
      if (expired == null && i == SAMPLE_KEYS && readBytes <= SAMPLE_KEYS * MAX_PREFETCHED_BYTES) {
        var _ = engine.prefetch(() -> state.summaries().withoutSummary(keysToPrefetch(count)));
      }
      if (!add(names.get(i))) {
        return result.setNextKey(names.get(i)).build();
      }
      // An old client that knows only strings must not be shown a Redis collection.
      if (lastType != ValueType.VALUE_TYPE_STRING && !query.getKnowsTypes()) {
        result.clearKeys().setType(lastType);
        return invalid(
            "a key in the range holds a Redis "
                + ValueTypes.name(lastType)
                + ", which this client cannot list; update the client jar");
      }
    }
    if (lock != null) {
      return result.getKeysCount() > 0
          ? result.setNextKey(lock.key()).build()
          : result
              // This status also means "retry shortly" for a locked key.
              .setStatus(Status.STATUS_SLOT_MOVING)
              .setLocked(describeBlockingLock(state, lock))
              .build();
    }
    return truncated ? result.setNextKey(names.getLast()).build() : result.build();
  }

  /** Returns whether the range lies in a database that stores nothing but flushed keys. */
  private boolean hasOnlyFlushedKeys() {
    int database =
        records.flushes().hasTombstones()
            ? Databases.of(KeyCodec.dataKey(range.start()))
            : Databases.NONE;
    return database != Databases.NONE
        && KeyInterval.ofPrefix(Databases.prefix(database)).covers(range)
        && state.databaseCounters().isKnownToBeEmpty(database);
  }

  /**
   * Describes the lock that blocks a listing. A lock's number is its slot's revision when it was
   * taken. The client sends the reported number with its retry, which ignores the slot's
   * higher-numbered locks, so that new transactions cannot starve the listing.
   *
   * <p>The slot's current revision is reported instead of this lock's number. Another key may
   * already have a newer lock whose transaction has committed, and a retry that ignored that lock
   * would miss a committed write.
   */
  static LockedKey.Builder describeBlockingLock(KvState state, KeyLock lock) {
    LockedKey.Builder lockedKey = lock.toProto().toBuilder();
    lockedKey.getLockBuilder().setNumber(state.revision(lock.lock().getSlot()));
    return lockedKey;
  }

  /**
   * Returns the first lock that blocks the page, or null. The lock table is searched because a
   * locked key may not exist yet, and so be in no index.
   *
   * @param end the exclusive end of the page, or null if unbounded
   */
  private @Nullable KeyLock firstLock(@Nullable ByteString end) {
    for (KeyLock lock : state.locks().locksFrom(range.start())) {
      if (end != null && RangeOrder.BYTES.compare(lock.key(), end) >= 0) {
        break;
      }
      if (state.serves(lock.lock().getSlot())
          && QueryExecutor.mustWaitFor(lock, query, nowMillis)) {
        return lock;
      }
    }
    return null;
  }

  /**
   * Returns the keys of expired records from the expiry index, or null if there are so many that
   * reading the page's records is cheaper.
   */
  private @Nullable Set<ByteString> expiredRecords(int pageKeys) {
    ExpiryIndex.Due due = records.expiry().due(nowMillis, pageKeys);
    if (due.entries().size() == pageKeys || due.isCut()) {
      return pageKeys > 0 && hasNoExpiredKeysInPage() ? Set.of() : null;
    }
    return due.entries().stream()
        .map(entry -> UnsafeByteOperations.unsafeWrap(entry.recordKey()))
        .collect(Collectors.toSet());
  }

  /** Returns whether the page lies within a Redis database that is known to have no due keys. */
  private boolean hasNoExpiredKeysInPage() {
    byte[] first = KeyCodec.dataKey(names.getFirst());
    byte[] last = KeyCodec.dataKey(names.getLast());
    return state
        .databaseCounters()
        .dueKeyCounter()
        .noneExpiredBetween(first, last, records.expiry(), nowMillis);
  }

  /**
   * Returns whether the key is known to be unexpired without reading its record. If a key expires
   * while it is locked or its slot is migrating, its record stays but leaves the expiry index. Its
   * absence from {@link #expired} then proves nothing.
   */
  private boolean isKnownToBeLive(int slot, ByteString name, byte[] recordKey) {
    return expired != null
        && !expired.contains(UnsafeByteOperations.unsafeWrap(recordKey))
        && !state.deferredExpiry().has(slot)
        && !records.flushes().mayBeFlushed(recordKey)
        && state.locks().findLockExceptRanges(slot, name) == null;
  }

  private java.util.List<byte[]> keysToPrefetch(int count) {
    long fitting = (long) SAMPLE_KEYS * list.getMaxBytes() / Math.max(1, pageBytes);
    return names.subList(SAMPLE_KEYS, Math.clamp(fitting, SAMPLE_KEYS, count)).stream()
        .map(KeyCodec::dataKey)
        .toList();
  }

  /** Collects one key from the index. A scan visitor must not read records, so that comes later. */
  private boolean collect(byte[] key) {
    if (!hasInfix(key) && --skipsLeft >= 0) {
      return true;
    }
    ByteString name = KeyCodec.userKeyOfIndexKey(key);
    names.add(name);
    nameBytes += name.size();
    truncated =
        names.size() > 1 && (names.size() > list.getLimit() || nameBytes > list.getMaxBytes());
    truncated |= skipsLeft < 0;
    return !truncated;
  }

  /**
   * Returns whether the key contains the infix. Strings are used because their search is
   * vectorized, and Latin-1 maps each byte to one character.
   */
  private boolean hasInfix(byte[] key) {
    return infix.isEmpty() || new String(key, StandardCharsets.ISO_8859_1).contains(infix);
  }

  /**
   * Adds a key unless it has expired or was flushed, or its slot is not served. Returns false if
   * the page is full.
   */
  private boolean add(ByteString name) {
    if (readBytes >= MAX_READ_BYTES) {
      return false;
    }
    int slot = Slots.of(name.toByteArray());
    if (!state.serves(slot)) {
      return true;
    }
    byte[] recordKey = KeyCodec.dataKey(slot, name);
    if (records.flushes().pending().covers(recordKey)) {
      return true;
    }
    if (isKnownToBeLive(slot, name, recordKey)) {
      // collect() has already bounded the total size of the names.
      result.addKeys(KeyInfo.newBuilder().setKey(name));
      return true;
    }
    DataRecord record = records.stored(recordKey);
    if (record == null) {
      throw new IllegalStateException("the index names a key that is not there");
    }
    readBytes += record.loadedBytes().length;
    if (records.flushes().isFlushed(recordKey, record)) {
      return true;
    }
    if (!record.isLive(records.ranges().timeOf(name, nowMillis))
        && !records.intents().suspendsExpiry(slot, name)
        && !QueryExecutor.mayBeRenewed(state, query, slot, name)) {
      return true;
    }
    boolean withValue = showsValue(list, record);
    pageBytes += name.size() + (withValue ? record.valueBytes() : 0);
    if (result.getKeysCount() > 0 && pageBytes > list.getMaxBytes()) {
      return false;
    }
    lastType = record.type();
    // Reporting a collection's size loads the value of a lazy record.
    readBytes += record.isCollection() && record.lazyRecord() != null ? record.valueBytes() : 0;
    result.addKeys(describe(name, record, withValue));
    return true;
  }

  static boolean showsValue(List list, DataRecord record) {
    return list.getMaxValueBytes() != 0
        && !record.isCollection()
        && Integer.compareUnsigned(record.valueBytes(), list.getMaxValueBytes()) <= 0;
  }

  static KeyInfo.Builder describe(ByteString name, DataRecord record, boolean withValue) {
    KeyInfo.Builder key =
        KeyInfo.newBuilder()
            .setKey(name)
            .setRevision(record.revision())
            .setType(record.type())
            .setSizeBytes(record.isCollection() ? 0 : record.valueBytes())
            .setExpiresAtMillis(record.expiresAtMillis());
    if (record.isCollection()) {
      key.setCollectionBytes(name.size() + record.contentBytes());
    }
    if (withValue) {
      key.setValue(record.value());
    }
    return key;
  }

  private QueryResult invalid(String message) {
    return result.setStatus(Status.STATUS_INVALID).setMessage(message).build();
  }
}
