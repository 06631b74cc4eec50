package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.range.KeyInterval;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The newest changes of a group's keys, for those who watch. They are in memory only, so they cost
 * a write next to nothing. Every replica applies the same entries and so has the same changes: a
 * watcher may go on at any of them. After a restart a replica has those that it applies again, and
 * newer ones.
 *
 * <p>A position is the index of a log entry. All changes of an entry belong together.
 */
final class ChangeHistory {
  private static final int MAX_PAGE_EVENTS = 1_000;
  private static final int MAX_PAGE_BYTES = 1 << 20;

  private final ChangeBuffer changes = new ChangeBuffer();
  private final int maxBytes;

  /** The entry being applied, or the last one. */
  private long index;

  /** All changes from this entry on are here. */
  private long oldest = 1;

  ChangeHistory(int maxBytes) {
    this.maxBytes = Integer.highestOneBit(maxBytes);
  }

  /**
   * The state is now that of this entry, because it was loaded or entries were withdrawn. Changes
   * after it have not happened. If entries before it were skipped, the history begins anew.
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

  /** A key was deleted, or has expired. */
  void remove(byte[] recordKey, long revision) {
    put(recordKey, revision, null);
  }

  void put(byte[] recordKey, long revision, @Nullable ByteString value) {
    ByteString key =
        UnsafeByteOperations.unsafeWrap(
            recordKey, KeyCodec.HEAD_BYTES, KeyCodec.userKeyBytes(recordKey));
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

  /** What a new watcher must know: the newest position and the oldest. */
  QueryResult.Builder state() {
    return QueryResult.newBuilder()
        .setStatus(Status.STATUS_OK)
        .setRevision(index)
        .setCompactRevision(oldest);
  }

  /** Reads a page. It ends between two entries, unless one entry alone is larger than a page. */
  QueryResult read(ReadEvents query) {
    if (query.getRevision() < oldest) {
      return state().setStatus(Status.STATUS_COMPACTED).build();
    }
    return state().setEvents(page(query)).build();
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
      if (interval == null || interval.contains(changes.key(at))) {
        Event event = eventAt(at);
        events.add(event);
        pageBytes += event.getSerializedSize();
      }
    }
    return EventPage.newBuilder()
        .addAllEvents(events)
        .setNextRevision(Math.max(index + 1, query.getRevision()))
        .build();
  }

  private Event eventAt(long position) {
    KeyValue.Builder kv =
        KeyValue.newBuilder()
            .setKey(changes.key(position))
            .setModRevision(changes.index(position))
            .setVersion(changes.revision(position));
    ByteString value = changes.value(position);
    return value == null
        ? Event.newBuilder().setType(Event.EventType.DELETE).setKv(kv).build()
        : Event.newBuilder().setKv(kv.setValue(value)).build();
  }

  private static EventPage endBefore(long entry, int offset, List<Event> events, long first) {
    boolean whole = entry > first; // what did not fit whole goes to the next page
    if (whole) {
      events.removeIf(event -> event.getKv().getModRevision() == entry);
    }
    return EventPage.newBuilder()
        .addAllEvents(events)
        .setNextRevision(entry)
        .setNextOffset(whole ? 0 : offset)
        .build();
  }
}
