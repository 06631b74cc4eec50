package dev.flotilla.kv;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyBounds;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.MovedIn;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The recent key changes of a group, from which watches are served. The history is kept only in
 * memory, so that writes stay cheap. All replicas apply the same entries, so a watcher can resume
 * at any replica. After a restart, the history begins at the first replayed entry.
 *
 * <p>A watch position is a log index, which all changes of that entry share. The etcd-style
 * messages carry that index as the "revision", and the key's revision as the "version". A write may
 * carry a <i>note</i>: opaque bytes for the watchers that request them.
 */
final class ChangeHistory {
  private static final int MAX_PAGE_EVENTS = 1_000;
  private static final int MAX_PAGE_BYTES = 1 << 20;

  /** The mask for the key's type number in a change's tag. The other bits are the flags below. */
  private static final int TYPE_MASK = 0x0F;

  private static final int EXPIRED = 0x80;
  private static final int EVICTED = 0x40;

  /** Marks a Redis hash that was removed because its last field expired. */
  private static final int EMPTIED = EXPIRED | EVICTED;

  /** Marks a note, which does not change the key. The stored value is its content, if any. */
  private static final int NOTE = 0x20;

  /** Marks the flush of the Redis database whose prefix is the key. */
  private static final int FLUSH = NOTE | EVICTED;

  /** Marks a change that is followed by a note. */
  private static final int HAS_NOTE = 0x10;

  /** Marks the deletion of a key that an earlier entry flushed. No expiry has both bits. */
  private static final int SWEPT = HAS_NOTE | EXPIRED;

  /** Marks the deletion of a key in the entry that flushes it. */
  private static final int SWEPT_AT_ONCE = SWEPT | EVICTED;

  /**
   * Marks a change whose stored value is an id in {@link LargeValues}, or a longer version of
   * {@link PagedVersions}. The bit can be shared with {@link #EXPIRED} because an expiry never has
   * a value.
   */
  private static final int LARGE = EXPIRED;

  /**
   * Marks a change whose stored value begins with the key's expiry time and remaining TTL. The bit
   * can be shared with {@link #EVICTED} because an eviction never has a value.
   */
  private static final int EXPIRES = EVICTED;

  private static final int EXPIRY_BYTES = 2 * Long.BYTES;

  private final ChangeBuffer changes = new ChangeBuffer();
  private final int maxBytes;
  private final LargeValues largeValues;
  final PagedVersions pagedVersions;

  /** The index of the entry being applied, or of the last one applied. */
  private long index;

  /** The history is complete from this index on. */
  private long oldest = 1;

  /** The index of the last entry that flushed a database. */
  private long flushIndex;

  /** The mask of the databases that this entry flushed. */
  private int flushedDatabases;

  /** The flags for the change that is being stored. */
  private int pendingFlags;

  /** The revision of the last change, for a note that may follow it. */
  private long lastRevision;

  /** Creates a history that reads the pages of strings from the given store. */
  ChangeHistory(int maxBytes, LargeValues largeValues, Function<byte[], byte @Nullable []> store) {
    this.pagedVersions = new PagedVersions(largeValues, store);
    this.largeValues = largeValues;
    this.maxBytes = Integer.highestOneBit(maxBytes);
  }

  /**
   * Drops the changes after the index at which the state machine has reloaded its stored state.
   * Clears the history if the index has jumped ahead, as after installing a snapshot.
   */
  void reset(long appliedIndex) {
    pagedVersions.clear();
    changes.truncateFrom(appliedIndex + 1);
    if (appliedIndex > index) {
      changes.truncateFrom(0);
      oldest = appliedIndex + 1;
    }
    oldest = Math.min(oldest, appliedIndex + 1);
    index = appliedIndex;
  }

  void begin(long entryIndex) {
    index = entryIndex;
  }

  /** Returns the index of the entry being applied, or of the last one applied. */
  long index() {
    return index;
  }

  /**
   * Records that slots have migrated into this group. The marker is stored as a change of the empty
   * key, which no client can write.
   */
  void recordSlotArrival(MovedIn arrival) {
    add(ByteString.EMPTY, 0, arrival.toByteString(), 0);
  }

  void remove(byte[] recordKey, long revision, ValueType type) {
    add(KeyCodec.userKey(recordKey), revision, null, type.getNumber() | pendingFlags);
  }

  void beginFlush(int databases) {
    flushedDatabases = databases | (index == flushIndex ? flushedDatabases : 0);
    flushIndex = index;
  }

  void recordFlush(ByteString prefix) {
    add(prefix, 0, ByteString.EMPTY, FLUSH);
  }

  /** Records a flushed key's deletion, without the flags of the write that may have caused this. */
  void removeFlushed(byte[] recordKey, long revision, ValueType type) {
    boolean isFlushedNow =
        index == flushIndex && (flushedDatabases & Databases.bit(Databases.of(recordKey))) != 0;
    int flags = isFlushedNow ? SWEPT_AT_ONCE : SWEPT;
    add(KeyCodec.userKey(recordKey), revision, null, type.getNumber() | flags);
  }

  void expire(byte[] recordKey, DataRecord record) {
    // keyExpiryMillis is the key's own TTL. expiresAtMillis differs if a hash ends sooner, with its
    // last field.
    int reason = record.keyExpiryMillis() == record.expiresAtMillis() ? EXPIRED : EMPTIED;
    add(KeyCodec.userKey(recordKey), record.revision(), null, record.type().getNumber() | reason);
    if (record.changeRevision() != record.revision()) {
      // An expiry consumes no revision, and counts as the revision after the key's change revision.
      // The event above carries only the value's revision, so a note supplies that number.
      add(KeyCodec.userKey(recordKey), record.changeRevision() + 1, ByteString.EMPTY, NOTE);
    }
  }

  /** Records a write of a string that never expires. */
  void put(byte[] recordKey, long revision, ByteString value) {
    put(recordKey, revision, ValueType.VALUE_TYPE_STRING_VALUE, value, 0, 0);
  }

  /** Records a write. Watchers never see the value of a collection. */
  void put(byte[] recordKey, DataRecord record, long clockMillis) {
    ByteString value =
        record.isPaged()
            ? pagedVersions.remember(recordKey, record)
            : record.isCollection() ? ByteString.EMPTY : record.value();
    int tag = record.type().getNumber() | (record.isPaged() ? LARGE : 0);
    put(recordKey, record.revision(), tag, value, record.keyExpiryMillis(), clockMillis);
  }

  private void put(
      byte[] recordKey,
      long revision,
      int valueTag,
      ByteString value,
      long expiresAtMillis,
      long clockMillis) {
    int tag = valueTag | pendingFlags;
    ByteString stored = value;
    if (maxBytes > 0 && LargeValues.isLarge(value, maxBytes)) {
      ByteBuffer valueId = ByteBuffer.allocate(Long.BYTES).putLong(largeValues.add(value));
      stored = ByteString.copyFrom(valueId.flip());
      tag |= LARGE;
    }
    if (expiresAtMillis != 0) {
      ByteBuffer expiry = ByteBuffer.allocate(EXPIRY_BYTES);
      expiry.putLong(expiresAtMillis).putLong(Math.max(0, expiresAtMillis - clockMillis));
      stored = ByteString.copyFrom(expiry.flip()).concat(stored);
      tag |= EXPIRES;
    }
    add(KeyCodec.userKey(recordKey), revision, stored, tag);
  }

  /**
   * Records, as a note, a change revision that differs from the value's revision. The two differ if
   * only the expiry changed, or if an import wrote the value with its exported revision.
   */
  void raiseChangeRevision(byte[] recordKey, long changeRevision) {
    if (pendingFlags == HAS_NOTE) {
      lastRevision = changeRevision;
    } else {
      add(KeyCodec.userKey(recordKey), changeRevision, ByteString.EMPTY, NOTE);
    }
  }

  /** Runs a write, which must change the key at most once, and records its note after it. */
  void withNote(byte[] recordKey, ByteString note, Runnable store) {
    pendingFlags = HAS_NOTE;
    lastRevision = 0;
    try {
      store.run();
    } finally {
      pendingFlags = 0;
    }
    add(KeyCodec.userKey(recordKey), lastRevision, note, NOTE);
  }

  /** Runs a removal, and flags the resulting change as an eviction. */
  <T> T runAsEviction(Supplier<T> remove) {
    pendingFlags = EVICTED;
    try {
      return remove.get();
    } finally {
      pendingFlags = 0;
    }
  }

  private void add(ByteString key, long revision, @Nullable ByteString value, int tag) {
    lastRevision = revision;
    int size = ChangeBuffer.sizeOf(key, value);
    if (size > maxBytes) {
      changes.truncateFrom(0);
      oldest = index + 1;
      return;
    }
    while (changes.bytes() + size > maxBytes) {
      oldest = changes.removeFirst() + 1;
    }
    changes.add(index, key, revision, value, tag);
  }

  /** Returns a result with the newest and the oldest readable position. */
  QueryResult.Builder resultWithBounds() {
    return QueryResult.newBuilder()
        .setStatus(Status.STATUS_OK)
        .setRevision(index)
        .setCompactRevision(oldest);
  }

  /** A page ends at a log entry boundary, unless a single entry is larger than a page. */
  QueryResult.Builder read(ReadEvents query) {
    if (query.getRevision() < oldest) {
      return resultWithBounds().setStatus(Status.STATUS_COMPACTED);
    }
    EventPage page = page(query);
    // Report an undeliverable entry (see page()) as compacted, which tells the watcher that it has
    // missed events. With any other error, old clients would silently retry the same entry forever.
    return page == null
        ? resultWithBounds()
            .setStatus(Status.STATUS_COMPACTED)
            .setCompactRevision(query.getRevision() + 1)
        : resultWithBounds().setEvents(page);
  }

  /**
   * Builds a page, or returns null if its first entry cannot be delivered: it writes a collection
   * and the client knows only strings, or a requested large value is no longer retained.
   */
  private @Nullable EventPage page(ReadEvents query) {
    KeyInterval interval =
        query.getKey().isEmpty() ? null : KeyInterval.of(query.getKey(), query.getRangeEnd());
    List<Event> events = new ArrayList<>();
    int pageBytes = 0;
    long entry = 0;
    int offset = 0;
    for (long at = changes.find(query.getRevision()); at < changes.end(); at = changes.next(at)) {
      if (hasFlag(at, NOTE) && !query.getWithNotes()) {
        // The offset is a change's position within its log entry, at which a watcher can resume.
        // Unrequested notes do not count, so that offsets match on replicas of older releases,
        // which record no notes.
        continue;
      }
      offset = changes.index(at) == entry ? offset + 1 : 0;
      entry = changes.index(at);
      if (entry == query.getRevision() && offset < query.getOffset()) {
        continue;
      }
      if (events.size() == MAX_PAGE_EVENTS || pageBytes >= MAX_PAGE_BYTES) {
        return endBefore(entry, offset, events, query.getRevision());
      }
      ByteString key = changes.key(at);
      if (interval != null && changes.tag(at) == FLUSH) {
        // A flush also concerns a watch on a part of the database.
        KeyInterval watched = interval.intersect(KeyInterval.ofPrefix(key));
        key = watched.isEmpty() ? key : watched.start();
      }
      if (key.isEmpty()
          || (matchesFilter(at, query)
              && (interval == null || interval.contains(key))
              && KeyBounds.admit(query.getBoundsList(), key))) {
        Event event = key.isEmpty() ? slotArrivalEventAt(at) : eventAt(at, key, query);
        if (event == null || (typeAt(at) != 0 && changes.hasValue(at) && !query.getKnowsTypes())) {
          return entry == query.getRevision()
              ? null
              : endBefore(entry, offset, events, query.getRevision());
        }
        events.add(event);
        pageBytes += event.getSerializedSize();
      }
    }
    return EventPage.newBuilder()
        .addAllEvents(events)
        .setNextRevision(Math.max(index + 1, query.getRevision()))
        .build();
  }

  private Event slotArrivalEventAt(long position) {
    return Event.newBuilder()
        .setKv(KeyValue.newBuilder().setModRevision(changes.index(position)))
        .setMovedIn(
            requireNonNull(
                Messages.parse(
                    MovedIn.parser(), requireNonNull(changes.value(position)).toByteArray())))
        .build();
  }

  private int typeAt(long position) {
    return changes.tag(position) & TYPE_MASK;
  }

  private boolean hasFlag(long position, int bit) {
    return (changes.tag(position) & bit) != 0;
  }

  private boolean matchesFilter(long position, ReadEvents query) {
    return ((query.getOmitTypes() & (1 << typeAt(position))) == 0 || changes.tag(position) == FLUSH)
        && !(query.getOnlyRemovals() && changes.hasValue(position) && !isNoteWithContent(position));
  }

  private boolean isNoteWithContent(long position) {
    return hasFlag(position, NOTE) && !requireNonNull(changes.value(position)).isEmpty();
  }

  private @Nullable ByteString valueAt(long position) {
    ByteString stored =
        requireNonNull(changes.value(position, hasFlag(position, EXPIRES) ? EXPIRY_BYTES : 0));
    if (!hasFlag(position, LARGE)) {
      return stored;
    }
    return stored.size() == Long.BYTES
        ? largeValues.get(stored.asReadOnlyByteBuffer().getLong())
        : pagedVersions.valueOf(stored);
  }

  /** Returns the event at a position, or null if its requested value is no longer retained. */
  private @Nullable Event eventAt(long position, ByteString key, ReadEvents query) {
    KeyValue.Builder kv =
        KeyValue.newBuilder()
            .setKey(key)
            .setModRevision(changes.index(position))
            .setVersion(changes.revision(position));
    Event.Builder event = Event.newBuilder();
    if (changes.tag(position) == FLUSH) {
      return event.setKv(kv).setNote(ByteString.EMPTY).setFlushed(true).build();
    }
    if (hasFlag(position, NOTE)) {
      event.setNote(requireNonNull(changes.value(position)));
    } else if (!changes.hasValue(position)) {
      event.setType(Event.EventType.DELETE);
    } else if (!query.getOmitValues()) {
      ByteString value = valueAt(position);
      if (value == null) {
        return null;
      }
      kv.setValue(value);
    }
    if (!changes.hasValue(position) && (changes.tag(position) & SWEPT) == SWEPT) {
      event
          .setValueType(query.getKnowsTypes() ? typeAt(position) : 0)
          .setFlushed(query.getWithNotes() && (changes.tag(position) & SWEPT_AT_ONCE) == SWEPT)
          .setRemovedByFlush(query.getWithNotes());
    } else if (query.getKnowsTypes()) {
      event
          .setValueType(typeAt(position))
          .setNoted(query.getWithNotes() && hasFlag(position, HAS_NOTE));
      if (!changes.hasValue(position)) {
        int cause = changes.tag(position) & EMPTIED;
        event
            .setExpired(hasFlag(position, EXPIRED))
            .setEmptied(cause == EMPTIED)
            .setEvicted(cause == EVICTED);
      } else if (hasFlag(position, EXPIRES)) {
        ByteBuffer expiry = changes.valuePrefix(position, EXPIRY_BYTES).asReadOnlyByteBuffer();
        event.setExpiresAtMillis(expiry.getLong()).setExpiresInMillis(expiry.getLong());
      }
    }
    return event.setKv(kv).build();
  }

  private static EventPage endBefore(long entry, int offset, List<Event> events, long first) {
    boolean endsAtEntryBoundary = entry > first; // move a partial entry to the next page
    if (endsAtEntryBoundary) {
      events.removeIf(event -> event.getKv().getModRevision() == entry);
    }
    return EventPage.newBuilder()
        .addAllEvents(events)
        .setNextRevision(entry)
        .setNextOffset(endsAtEntryBoundary ? 0 : offset)
        .build();
  }
}
