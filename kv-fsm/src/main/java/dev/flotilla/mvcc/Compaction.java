package dev.flotilla.mvcc;

import dev.flotilla.proto.mvcc.v1.Status;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives up old history. Reads below the new revision fail at once. The records go later, some with
 * each log entry: every event below the revision, and the value that it replaced, which no readable
 * revision shows.
 */
final class Compaction {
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

  /** Gives up what the settings do not keep; in large parts, so that few watches are outrun. */
  void keepOnlyRecent() {
    long keep = state.settings().keepRevisions();
    if (keep > 0 && state.revision() - state.compactRevision() > 2 * keep) {
      state.compact(state.revision() - keep);
    }
  }

  /** Removes the next part of the history that was given up. */
  void step() {
    if (!state.hasHistoryToRemove()) {
      return;
    }
    record Found(byte[] key, byte[] record) {}
    List<Found> events = new ArrayList<>();
    int limit = state.settings().step();
    state.scanArea(
        MvccKeys.event(state.removedRevision(), state.removedOffset()),
        (key, record) ->
            MvccKeys.revision(key) < state.compactRevision()
                && events.add(new Found(key, record))
                && events.size() < limit);
    for (Found event : events) {
      VersionedStore.Change change = VersionedStore.Change.parse(event.key(), event.record());
      byte[] past = MvccKeys.past(change.key(), change.revision(), change.offset());
      byte[] replaced = state.get(past);
      if (replaced != null) {
        state.replace(past, replaced, null);
      }
      state.replace(event.key(), event.record(), null);
    }
    if (events.size() < limit) {
      state.removedUpTo(state.compactRevision(), 0);
    } else {
      byte[] last = events.getLast().key();
      state.removedUpTo(MvccKeys.revision(last), MvccKeys.offset(last) + 1);
    }
  }
}
