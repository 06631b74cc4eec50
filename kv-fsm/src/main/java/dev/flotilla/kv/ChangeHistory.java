package dev.flotilla.kv;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.DataRecord;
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
import dev.flotilla.range.KeyInterval;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The recent key changes of a group, for watchers. Kept in memory only, so writes stay cheap. All
 * replicas apply the same entries, so a watcher can resume at any replica. After a restart the
 * history starts at the first replayed entry.
 *
 * <p>A position is a log index. All changes of an entry share one position.
 */
final class ChangeHistory {
  private static final int MAX_PAGE_EVENTS = 1_000;
  private static final int MAX_PAGE_BYTES = 1 << 20;

  /** A change's tag is the number of its key's type, and the following bits. */
  private static final int TYPE = 0x0F;

  private static final int EXPIRED = 0x80;
  private static final int EVICTED = 0x40;

  /** A hash has expired with its last field. */
  private static final int EMPTIED = EXPIRED | EVICTED;

  /** It leaves the key's value as it is. Its own value is the note, which may be empty. */
  private static final int NOTE = 0x20;

  /** A note follows it. */
  private static final int NOTED = 0x10;

  /** Of a change with a value, which no expiry has: that is a number of {@link LargeValues}. */
  private static final int LARGE = EXPIRED;

  private final ChangeBuffer changes = new ChangeBuffer();
  private final int maxBytes;
  private final LargeValues largeValues;

  /** The entry being applied, or the last one. */
  private long index;

  /** The history is complete from this index on. */
  private long oldest = 1;

  /** The bits for the change that is being stored. */
  private int cause;

  /** Of the last change, for the note that may follow it. */
  private long lastRevision;

  ChangeHistory(int maxBytes, LargeValues largeValues) {
    this.largeValues = largeValues;
    this.maxBytes = Integer.highestOneBit(maxBytes);
  }

  /**
   * Drops the changes after {@code appliedIndex}, following a load or rollback. Clears the history
   * if the state skipped entries.
   */
  void reset(long appliedIndex) {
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

  /** The entry being applied, or the last one. */
  long index() {
    return index;
  }

  /** Slots have arrived. Stored as a change of the empty key, which no client can write. */
  void mark(MovedIn arrival) {
    add(ByteString.EMPTY, 0, arrival.toByteString(), 0);
  }

  void remove(byte[] recordKey, long revision, ValueType type) {
    add(KeyCodec.userKey(recordKey), revision, null, type.getNumber() | cause);
  }

  void expire(byte[] recordKey, DataRecord record) {
    int reason = record.ownExpiryMillis() == record.expiresAtMillis() ? EXPIRED : EMPTIED;
    add(KeyCodec.userKey(recordKey), record.revision(), null, record.type().getNumber() | reason);
    if (record.changeRevision() != record.revision()) {
      // An expiry has no revision of its own. It counts as the one after the key's last change.
      add(KeyCodec.userKey(recordKey), record.changeRevision() + 1, ByteString.EMPTY, NOTE);
    }
  }

  void put(byte[] recordKey, long revision, ByteString value) {
    if (maxBytes > 0 && LargeValues.isLarge(value)) {
      ByteBuffer number = ByteBuffer.allocate(Long.BYTES).putLong(largeValues.add(value));
      add(KeyCodec.userKey(recordKey), revision, ByteString.copyFrom(number.flip()), cause | LARGE);
    } else {
      add(KeyCodec.userKey(recordKey), revision, value, cause);
    }
  }

  /** Watchers never see the value of a typed key. */
  void putTyped(byte[] recordKey, long revision, ValueType type) {
    add(KeyCodec.userKey(recordKey), revision, ByteString.EMPTY, type.getNumber() | cause);
  }

  /**
   * The key has a change revision that no event of its value tells: only its expiry has changed, or
   * an import has chosen the value's revision.
   */
  void raiseChangeRevision(byte[] recordKey, long changeRevision) {
    if (cause == NOTED) {
      lastRevision = changeRevision;
    } else {
      add(KeyCodec.userKey(recordKey), changeRevision, ByteString.EMPTY, NOTE);
    }
  }

  /**
   * @param store changes the key at most once
   */
  void withNote(byte[] recordKey, ByteString note, Runnable store) {
    cause = NOTED;
    lastRevision = 0;
    try {
      store.run();
    } finally {
      cause = 0;
    }
    add(KeyCodec.userKey(recordKey), lastRevision, note, NOTE);
  }

  /** The key that this removes is evicted. */
  <T> T evicting(Supplier<T> remove) {
    cause = EVICTED;
    try {
      return remove.get();
    } finally {
      cause = 0;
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

  /** The newest and oldest readable positions. */
  QueryResult.Builder state() {
    return QueryResult.newBuilder()
        .setStatus(Status.STATUS_OK)
        .setRevision(index)
        .setCompactRevision(oldest);
  }

  /** Reads a page. It ends between two entries, unless one entry alone is larger than a page. */
  QueryResult.Builder read(ReadEvents query) {
    if (query.getRevision() < oldest) {
      return state().setStatus(Status.STATUS_COMPACTED);
    }
    EventPage page = page(query);
    // Clients that do not know types report a loss to their user, and retry any error in silence.
    return page == null
        ? state().setStatus(Status.STATUS_COMPACTED).setCompactRevision(query.getRevision() + 1)
        : state().setEvents(page);
  }

  /**
   * Null if the caller cannot be given its first entry: that writes a typed key and the caller does
   * not know types, or a large value that is wanted is gone.
   */
  private @Nullable EventPage page(ReadEvents query) {
    KeyInterval interval =
        query.getKey().isEmpty() ? null : KeyInterval.of(query.getKey(), query.getRangeEnd());
    List<Event> events = new ArrayList<>();
    int pageBytes = 0;
    long entry = 0;
    int offset = 0;
    for (long at = changes.find(query.getRevision()); at < changes.end(); at = changes.next(at)) {
      if (has(at, NOTE) && !query.getWithNotes()) {
        continue; // nor does it count, so that offsets mean the same at older replicas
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
      if (key.isEmpty() || (isWanted(at, query) && (interval == null || interval.contains(key)))) {
        Event event = key.isEmpty() ? markerAt(at) : eventAt(at, key, query);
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

  private Event markerAt(long position) {
    return Event.newBuilder()
        .setKv(KeyValue.newBuilder().setModRevision(changes.index(position)))
        .setMovedIn(
            requireNonNull(
                Messages.parse(
                    MovedIn.parser(), requireNonNull(changes.value(position)).toByteArray())))
        .build();
  }

  private int typeAt(long position) {
    return changes.tag(position) & TYPE;
  }

  private boolean has(long position, int bit) {
    return (changes.tag(position) & bit) != 0;
  }

  private boolean isWanted(long position, ReadEvents query) {
    return (query.getOmitTypes() & (1 << typeAt(position))) == 0
        && !(query.getOnlyRemovals() && changes.hasValue(position));
  }

  private @Nullable ByteString valueAt(long position) {
    ByteString stored = requireNonNull(changes.value(position));
    return has(position, LARGE) ? largeValues.get(stored.asReadOnlyByteBuffer().getLong()) : stored;
  }

  /** Null if its value is wanted, and gone. */
  private @Nullable Event eventAt(long position, ByteString key, ReadEvents query) {
    KeyValue.Builder kv =
        KeyValue.newBuilder()
            .setKey(key)
            .setModRevision(changes.index(position))
            .setVersion(changes.revision(position));
    Event.Builder event = Event.newBuilder();
    if (has(position, NOTE)) {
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
    if (query.getKnowsTypes()) {
      event
          .setValueType(typeAt(position))
          .setExpired(has(position, EXPIRED) && !changes.hasValue(position));
      boolean isEmptied = (changes.tag(position) & EMPTIED) == EMPTIED;
      event
          .setEmptied(isEmptied)
          .setEvicted(has(position, EVICTED) && !isEmptied)
          .setNoted(query.getWithNotes() && has(position, NOTED));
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
