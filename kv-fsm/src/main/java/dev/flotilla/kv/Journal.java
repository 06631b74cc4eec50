package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.slot.KeyHash;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The last changes of a group's keys, by which balancers keep their caches true. It is no part of
 * the replicated state. It runs only while somebody reads it, so followers pay nothing.
 *
 * <p>The applier notes changes, and publishes them with the index of their batch. Any thread may
 * read what is published.
 */
final class Journal implements RecordStore.KeyChanges {
  static final int MAX_CHANGES = 1 << 16;

  private static final int FIRST_CHANGES = 256;
  private static final long[] NONE = {};

  private final int maxChanges;

  // The applier's only.
  private long[] staged = NONE;
  private int stagedChanges;

  // Written by the applier, under the monitor.
  private boolean running;
  private long number;
  private long appliedIndex;

  /** The hash and the revision of each change, at its position modulo the capacity. */
  private long[] ring = NONE;

  private long end;

  /** Where the last reader has left off. Guarded by this. */
  private long readUntil;

  Journal(int maxChanges) {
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
      staged = Arrays.copyOf(staged, Math.max(2 * FIRST_CHANGES, 2 * staged.length));
    }
    staged[2 * stagedChanges] = KeyHash.of(key);
    staged[2 * stagedChanges + 1] = changeRevision;
    stagedChanges++;
  }

  /** The state has applied this index. */
  void publish(long index) {
    if (running) {
      append(index);
    }
  }

  private synchronized void append(long index) {
    long after = end + stagedChanges;
    if (after - readUntil > maxChanges) {
      stop(); // no cursor could be continued
      return;
    }
    while (ring.length < 2 * Math.min(after, maxChanges)) {
      ring = Arrays.copyOf(ring, Math.max(2 * FIRST_CHANGES, 2 * ring.length));
    }
    for (int i = 0; i < stagedChanges; i++) {
      int at = placeOf(end++);
      ring[at] = staged[2 * i];
      ring[at + 1] = staged[2 * i + 1];
    }
    stagedChanges = 0;
    appliedIndex = index;
  }

  private int placeOf(long position) {
    return 2 * (int) (position % maxChanges);
  }

  /** Forgets all changes. The next reader begins a journal with a new number. */
  synchronized void stop() {
    running = false;
    ring = NONE;
    staged = NONE;
    stagedChanges = 0;
  }

  /** For the applier, between two batches. */
  synchronized JournalPage.Builder read(ReadJournal cursor, long index) {
    if (!running) {
      running = true;
      number++;
      end = 0;
      appliedIndex = index;
    }
    return since(cursor);
  }

  /** For any thread. Null if the journal does not run, or has not reached the index. */
  synchronized JournalPage.@Nullable Builder tryRead(ReadJournal cursor, long minIndex) {
    return running && appliedIndex >= minIndex ? since(cursor) : null;
  }

  private JournalPage.Builder since(ReadJournal cursor) {
    readUntil = end;
    JournalPage.Builder page = JournalPage.newBuilder().setJournal(number).setPosition(end);
    long from = cursor.getPosition();
    boolean isKept = from >= Math.max(0, end - maxChanges) && from <= end;
    if (cursor.getJournal() != number || !isKept) {
      return page;
    }
    for (long position = from; position < end; position++) {
      int at = placeOf(position);
      page.addChangedHashes(ring[at]).addChangedRevisions(ring[at + 1]);
    }
    return page.setContinues(true);
  }
}
