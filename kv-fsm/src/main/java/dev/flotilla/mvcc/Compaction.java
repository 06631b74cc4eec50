package dev.flotilla.mvcc;

import dev.flotilla.proto.mvcc.v1.Status;
import java.util.ArrayList;
import java.util.List;

/**
 * Compacts the history of the etcd-style MVCC store. Reads below the compact revision fail
 * immediately. Older events and the values that they replaced are deleted incrementally, a limited
 * number per log entry. An event's offset is its position within its revision (etcd's
 * sub-revision).
 */
final class Compaction {
  /**
   * The limit for {@link #raiseRevision}, which leaves more revisions before overflow than any
   * store will use.
   */
  private static final long MAX_RAISED_REVISION = 1L << 62;

  private final MvccState state;

  Compaction(MvccState state) {
    this.state = state;
  }

  void compact(long revision) {
    if (revision <= state.compactRevision()) {
      throw new RefusedException(Status.STATUS_COMPACTED);
    }
    if (revision > state.revision()) {
      throw new RefusedException(Status.STATUS_FUTURE_REVISION);
    }
    state.compact(revision);
  }

  /**
   * Raises the store's revision to at least the given one, and compacts all history before the
   * given revision.
   */
  void raiseRevision(long revision) {
    if (revision < 1 || revision > MAX_RAISED_REVISION) {
      throw new RefusedException(
          Status.STATUS_INVALID, "the revision must be 1 to " + MAX_RAISED_REVISION);
    }
    state.raiseRevision(revision);
    state.compact(Math.max(revision, state.compactRevision()));
  }

  /**
   * Compacts automatically, keeping {@code keepRevisions} revisions. Each compaction cancels the
   * watches that still need the removed revisions, so it runs only once twice that number have
   * accumulated.
   */
  void autoCompact() {
    long keep = state.settings().keepRevisions();
    if (keep > 0 && state.revision() - state.compactRevision() > 2 * keep) {
      state.compact(state.revision() - keep);
    }
  }

  /**
   * Deletes the next batch of compacted history, starting where the previous batch ended ({@code
   * removedRevision} and {@code removedOffset}).
   */
  void removeNextBatch() {
    if (!state.hasHistoryToRemove()) {
      return;
    }
    record StoredEvent(byte[] key, byte[] record) {}
    List<StoredEvent> events = new ArrayList<>();
    int limit = state.settings().cleanupBatchSize();
    state.scanWithinPrefix(
        MvccKeys.event(state.removedRevision(), state.removedOffset()),
        MvccKeys.event(state.compactRevision(), 0),
        (key, record) -> events.add(new StoredEvent(key, record)) && events.size() < limit);
    for (StoredEvent event : events) {
      VersionedStore.Change change = VersionedStore.Change.parse(event.key(), event.record());
      // The storage key of the value that this change replaced.
      byte[] past = MvccKeys.past(change.key(), change.revision(), change.offset());
      if (change.delete()) {
        // A delete of many keys only marks their values as deleted, and later log entries move them
        // to the history. Move this value now if that has not happened, so that it can be removed.
        state.deferredDeletes().moveToHistory(change.key());
      }
      byte[] replaced = state.get(past);
      if (replaced != null) {
        state.replace(past, replaced, null);
      }
      state.replace(event.key(), event.record(), null);
    }
    if (events.size() < limit) {
      state.setRemovedUpTo(state.compactRevision(), 0);
    } else {
      byte[] last = events.getLast().key();
      state.setRemovedUpTo(MvccKeys.revision(last), MvccKeys.offset(last) + 1);
    }
  }
}
