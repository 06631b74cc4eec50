package dev.flotilla.mvcc;

import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Compacts the history of the MVCC store. Reads below the compact revision fail immediately. Older
 * events and the values that they replaced are deleted incrementally, a batch at a time.
 */
final class Compaction {
  /** The limit for {@link #raiseRevision}. No store can overflow from this revision. */
  private static final long MAX_RAISED_REVISION = 1L << 62;

  private final MvccState state;
  private final Consumer<Supplier<List<byte[]>>> prefetch;

  Compaction(MvccState state, Consumer<Supplier<List<byte[]>>> prefetch) {
    this.prefetch = prefetch;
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

  /** Raises the store's revision to at least {@code revision}, and compacts up to that one. */
  void raiseRevision(long revision) {
    if (revision < 1 || revision > MAX_RAISED_REVISION) {
      throw new RefusedException(
          Status.STATUS_INVALID, "the revision must be 1 to " + MAX_RAISED_REVISION);
    }
    state.raiseRevision(revision);
    state.compact(Math.max(revision, state.compactRevision()));
  }

  /**
   * Compacts automatically, keeping {@code keepRevisions} revisions. A compaction cancels the
   * watches that need the removed revisions, so it waits until twice that number have accumulated.
   */
  void autoCompact() {
    long keep = state.settings().keepRevisions();
    if (keep > 0 && state.revision() - state.compactRevision() > 2 * keep) {
      state.compact(state.revision() - keep);
    }
  }

  private record StoredEvent(byte[] key, byte[] record, VersionedStore.Change change) {
    StoredEvent(byte[] key, byte[] record) {
      this(key, record, VersionedStore.Change.parse(key, record));
    }

    /** Returns the storage key of the value that the change replaced. */
    byte[] pastKey() {
      return MvccKeys.past(change.key(), change.revision(), change.offset());
    }
  }

  /** Deletes the next batch of compacted history, starting where the previous batch ended. */
  void removeNextBatch(int limit, long maxBytes) {
    if (!state.hasHistoryToRemove()) {
      return;
    }
    Removal removal = new Removal(maxBytes);
    state.scanInSteps(
        MvccKeys.event(state.removedRevision(), state.removedOffset()),
        MvccKeys.event(state.compactRevision(), 0),
        limit,
        removal::removeAll);
    if (removal.events < limit && !removal.isFull) {
      state.setRemovedUpTo(state.compactRevision(), 0);
    }
  }

  /** One batch, which ends before the first event that finds its bytes used up. */
  private final class Removal {
    private long bytesLeft;
    private int events;
    private boolean isFull;

    Removal(long maxBytes) {
      bytesLeft = maxBytes;
    }

    boolean removeAll(List<ReplicatedState.Stored> records) {
      List<StoredEvent> step =
          records.stream().map(record -> new StoredEvent(record.key(), record.value())).toList();
      prefetch.accept(() -> step.stream().map(StoredEvent::pastKey).toList());
      for (StoredEvent event : step) {
        VersionedStore.Change change = event.change();
        isFull = bytesLeft <= 0;
        state.setRemovedUpTo(change.revision(), change.offset() + (isFull ? 0 : 1));
        if (isFull) {
          return false;
        }
        remove(event);
      }
      return true;
    }

    private void remove(StoredEvent event) {
      byte[] past = event.pastKey();
      if (event.change().delete()) {
        // Move a deferred delete's value to the history now, so that it can be removed.
        state.deferredDeletes().moveToHistory(event.change().key());
      }
      byte[] replaced = state.get(past);
      if (replaced != null) {
        state.replace(past, replaced, null);
        bytesLeft -= replaced.length;
      }
      state.replace(event.key(), event.record(), null);
      events++;
    }
  }
}
