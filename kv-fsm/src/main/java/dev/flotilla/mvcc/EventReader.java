package dev.flotilla.mvcc;

import dev.flotilla.common.range.KeyBounds;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads pages of events from the MVCC store's history, for watches. A page ends at a revision
 * boundary, unless a single revision is larger than a page.
 */
final class EventReader {
  private static final int MAX_EVENTS = 1_000;
  private static final int MAX_SCANNED = 10_000;
  private static final int MAX_BYTES = 1 << 20;

  private final MvccState state;
  private final VersionedStore store;

  EventReader(MvccState state, VersionedStore store) {
    this.state = state;
    this.store = store;
  }

  /**
   * Returns the page that starts at the query's revision and at its offset within that revision.
   *
   * @throws RefusedException if the revision has been compacted
   */
  EventPage read(ReadEvents query) {
    if (query.getRevision() < Math.max(1, state.compactRevision())) {
      throw new RefusedException(Status.STATUS_COMPACTED);
    }
    if (query.getRevision() > state.revision()) {
      return EventPage.newBuilder().setNextRevision(query.getRevision()).build();
    }
    return new Page(query).read();
  }

  private final class Page {
    private final ReadEvents query;
    private final List<VersionedStore.Change> changes = new ArrayList<>();
    private final List<Event> events = new ArrayList<>();

    /** The revision at which the next page starts. */
    private long nextRevision = state.revision() + 1;

    private int nextOffset;
    private int scanned;
    private int keyBytes;

    Page(ReadEvents query) {
      this.query = query;
    }

    EventPage read() {
      KeyInterval interval =
          query.getKey().isEmpty() ? null : KeyInterval.of(query.getKey(), query.getRangeEnd());
      int maxEvents =
          query.getMaxEvents() > 0 ? Math.min(query.getMaxEvents(), MAX_EVENTS) : MAX_EVENTS;
      state.scanWithinPrefix(
          MvccKeys.event(query.getRevision(), query.getOffset()),
          (key, record) -> {
            if (++scanned > MAX_SCANNED || changes.size() == maxEvents || keyBytes >= MAX_BYTES) {
              endBefore(MvccKeys.revision(key), MvccKeys.offset(key));
              return false;
            }
            VersionedStore.Change change = VersionedStore.Change.parse(key, record);
            if ((interval == null || interval.contains(change.key()))
                && KeyBounds.admit(query.getBoundsList(), change.key())) {
              changes.add(change);
              keyBytes += change.key().size();
            }
            return true;
          });
      addEvents();
      if (nextOffset != 0 && nextRevision > query.getRevision()) {
        // The page ends within a revision other than its first, so leave that to the next page.
        while (!events.isEmpty() && events.getLast().getKv().getModRevision() == nextRevision) {
          events.removeLast();
        }
        nextOffset = 0;
      }
      return EventPage.newBuilder()
          .addAllEvents(events)
          .setNextRevision(nextRevision)
          .setNextOffset(nextOffset)
          .build();
    }

    private void endBefore(long revision, int offset) {
      nextRevision = revision;
      nextOffset = offset;
    }

    private void addEvents() {
      int bytes = 0;
      for (VersionedStore.Change change : changes) {
        if (bytes >= MAX_BYTES) {
          endBefore(change.revision(), change.offset());
          return;
        }
        Event event = event(change);
        bytes += event.getSerializedSize();
        events.add(event);
      }
    }

    private Event event(VersionedStore.Change change) {
      Event.Builder event = Event.newBuilder();
      if (change.delete()) {
        event
            .setType(Event.EventType.DELETE)
            .setKv(KeyValue.newBuilder().setKey(change.key()).setModRevision(change.revision()));
      } else {
        event.setKv(store.writtenBy(change).toProto(change.key(), /* withValue= */ true));
      }
      VersionedValue replaced = query.getPrevKv() ? store.replacedBy(change) : null;
      if (replaced != null) {
        event.setPrevKv(replaced.toProto(change.key(), /* withValue= */ true));
      }
      return event.build();
    }
  }
}
