package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.KeyHash;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.ReadJournal;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The invalidation log (the "journal" on the wire): a bounded log of a group's recently changed
 * keys, which balancers poll to keep their caches coherent. The log is not part of the replicated
 * state. It is active only while it has readers, and balancers poll only the leader, so it costs
 * followers nothing. A change's position is its sequence number since the log was activated, and a
 * reader's cursor holds the log's id and the next position to read.
 *
 * <p>The apply thread stages changes, and publishes them with the Raft log index of their batch.
 * Any thread may read published changes.
 */
final class InvalidationLog implements RecordStore.KeyChanges {
  static final int MAX_CHANGES = 1 << 16;

  private static final int INITIAL_CAPACITY = 256;
  private static final long[] NONE = {};

  private final int maxChanges;

  // Accessed only by the apply thread.
  private long[] staged = NONE;
  private int stagedChanges;

  // Written by the apply thread while it holds this object's monitor.
  private boolean running;
  private long logId;
  private long appliedIndex;

  /** A ring buffer with each change's key hash and revision, indexed by position. */
  private long[] ring = NONE;

  private long end;

  /** The position that the most recent read reached. Guarded by this. */
  private long readUntil;

  InvalidationLog(int maxChanges) {
    this.maxChanges = maxChanges;
  }

  @Override
  public void changed(ByteString key, long changeRevision) {
    if (!running) {
      return;
    }
    if (stagedChanges == maxChanges) {
      stop();
      return;
    }
    if (2 * stagedChanges == staged.length) {
      staged = Arrays.copyOf(staged, Math.max(2 * INITIAL_CAPACITY, 2 * staged.length));
    }
    staged[2 * stagedChanges] = KeyHash.of(key);
    staged[2 * stagedChanges + 1] = changeRevision;
    stagedChanges++;
  }

  /** Publishes the staged changes, after the state machine has applied the given index. */
  void publish(long index) {
    if (running) {
      append(index);
    }
  }

  private synchronized void append(long index) {
    long after = end + stagedChanges;
    if (after - readUntil > maxChanges) {
      stop(); // Every reader has fallen too far behind to resume.
      return;
    }
    while (ring.length < 2 * Math.min(after, maxChanges)) {
      ring = Arrays.copyOf(ring, Math.max(2 * INITIAL_CAPACITY, 2 * ring.length));
    }
    for (int i = 0; i < stagedChanges; i++) {
      int at = offsetOf(end++);
      ring[at] = staged[2 * i];
      ring[at + 1] = staged[2 * i + 1];
    }
    stagedChanges = 0;
    appliedIndex = index;
  }

  private int offsetOf(long position) {
    return 2 * (int) (position % maxChanges);
  }

  /** Discards all changes and deactivates the log. The next read restarts the log with a new id. */
  synchronized void stop() {
    running = false;
    ring = NONE;
    staged = NONE;
    stagedChanges = 0;
  }

  /**
   * Returns the changes after the cursor, activating the log if necessary. Must be called on the
   * apply thread, between batches.
   */
  synchronized JournalPage.Builder read(ReadJournal cursor, long index) {
    if (!running) {
      running = true;
      logId++;
      end = 0;
      appliedIndex = index;
    }
    return changesSince(cursor);
  }

  /**
   * Returns the changes after the cursor, or null if the log is inactive or has not reached the
   * index. May be called from any thread.
   */
  synchronized JournalPage.@Nullable Builder tryRead(ReadJournal cursor, long minIndex) {
    return running && appliedIndex >= minIndex ? changesSince(cursor) : null;
  }

  /**
   * Returns the changes after the cursor. If they are not retained, the page's {@code continues}
   * flag is unset, and the reader must assume that any key has changed.
   */
  private JournalPage.Builder changesSince(ReadJournal cursor) {
    readUntil = end;
    JournalPage.Builder page = JournalPage.newBuilder().setJournal(logId).setPosition(end);
    long from = cursor.getPosition();
    boolean isRetained = from >= Math.max(0, end - maxChanges) && from <= end;
    if (cursor.getJournal() != logId || !isRetained) {
      return page;
    }
    for (long position = from; position < end; position++) {
      int at = offsetOf(position);
      page.addChangedHashes(ring[at]).addChangedRevisions(ring[at + 1]);
    }
    return page.setContinues(true);
  }
}
