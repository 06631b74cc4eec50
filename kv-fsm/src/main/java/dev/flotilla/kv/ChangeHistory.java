package dev.flotilla.kv;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.MovedIn;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.range.KeyInterval;
import java.util.ArrayList;
import java.util.List;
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

  private final ChangeBuffer changes = new ChangeBuffer();
  private final int maxBytes;

  /** The entry being applied, or the last one. */
  private long index;

  /** The history is complete from this index on. */
  private long oldest = 1;

  ChangeHistory(int maxBytes) {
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
    add(ByteString.EMPTY, 0, arrival.toByteString());
  }

  /** A key was deleted, or has expired. */
  void remove(byte[] recordKey, long revision) {
    put(recordKey, revision, null);
  }

  void put(byte[] recordKey, long revision, @Nullable ByteString value) {
    add(KeyCodec.userKey(recordKey), revision, value);
  }

  private void add(ByteString key, long revision, @Nullable ByteString value) {
    int size = ChangeBuffer.sizeOf(key, value);
    if (size > maxBytes) {
      changes.truncateFrom(0);
      oldest = index + 1;
      return;
    }
    while (changes.bytes() + size > maxBytes) {
      oldest = changes.removeFirst() + 1;
    }
    changes.add(index, key, revision, value);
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
    return state().setEvents(page(query));
  }

  private EventPage page(ReadEvents query) {
    KeyInterval interval =
        query.getKey().isEmpty() ? null : KeyInterval.of(query.getKey(), query.getRangeEnd());
    List<Event> events = new ArrayList<>();
    int pageBytes = 0;
    long entry = 0;
    int offset = 0;
    for (long at = changes.find(query.getRevision()); at < changes.end(); at = changes.next(at)) {
      offset = changes.index(at) == entry ? offset + 1 : 0;
      entry = changes.index(at);
      if (entry == query.getRevision() && offset < query.getOffset()) {
        continue;
      }
      if (events.size() == MAX_PAGE_EVENTS || pageBytes >= MAX_PAGE_BYTES) {
        return endBefore(entry, offset, events, query.getRevision());
      }
      ByteString key = changes.key(at);
      if (key.isEmpty() || interval == null || interval.contains(key)) {
        Event event = key.isEmpty() ? markerAt(at) : eventAt(at, key);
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

  private Event eventAt(long position, ByteString key) {
    KeyValue.Builder kv =
        KeyValue.newBuilder()
            .setKey(key)
            .setModRevision(changes.index(position))
            .setVersion(changes.revision(position));
    ByteString value = changes.value(position);
    return value == null
        ? Event.newBuilder().setType(Event.EventType.DELETE).setKv(kv).build()
        : Event.newBuilder().setKv(kv.setValue(value)).build();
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
