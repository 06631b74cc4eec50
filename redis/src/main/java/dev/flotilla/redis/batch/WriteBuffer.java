package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.memory.JobMemory;
import dev.flotilla.redis.pubsub.MessageLog;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.LimitExceeded;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the writes of one {@link BatchRun}, to keys and to their parts. An undo log with
 * savepoints can roll back a command or a whole job. An ordinary batch is bounded by {@link
 * #MAX_BYTES}, and a {@link LargeJob} by a memory budget.
 */
final class WriteBuffer {
  /** The limit on buffered writes. Pages count in full, although the commit sends only diffs. */
  private static final long MAX_BYTES = TxnLimits.MAX_REWRITTEN_BYTES;

  private static final int MESSAGE_OVERHEAD_BYTES = 64;

  /** The heap overhead of one edited page of a large job, until the page has been sent. */
  private static final int LARGE_EDIT_OVERHEAD_BYTES = 200;

  record Savepoint(int undos, int messages, long bytes) {}

  private sealed interface Undo {
    /** Returns the number of the job that wrote the version to restore, or 0 if there is none. */
    int job();

    void apply();
  }

  private record KeyUndo(BatchKey key, BatchKey.@Nullable Version old) implements Undo {
    @Override
    public int job() {
      return old == null ? 0 : old.job();
    }

    @Override
    public void apply() {
      key.version = old;
    }
  }

  private record PartUndo(Map<Long, BatchKey.Edit> edits, long number, BatchKey.@Nullable Edit old)
      implements Undo {
    @Override
    public int job() {
      return old == null ? 0 : old.job();
    }

    @Override
    public void apply() {
      if (old == null) {
        edits.remove(number);
      } else {
        edits.put(number, old);
      }
    }
  }

  private final List<Undo> undos = new ArrayList<>();

  /** The pub/sub messages that the commit will publish. */
  private final List<MessageLog.Message> messages = new ArrayList<>();

  private int messagesBeforeJob;
  private int job;
  private long bytes;
  private boolean overflowed;
  private int deletions;

  /** The memory budget of a large job, or null for an ordinary batch. */
  private final @Nullable JobMemory memory;

  /** Whether keys may have marks, which a key that is created and deleted must then remove. */
  private final boolean hasMarks;

  WriteBuffer(@Nullable JobMemory memory, boolean hasMarks) {
    this.memory = memory;
    this.hasMarks = hasMarks;
  }

  long bytes() {
    return bytes;
  }

  /** Returns how many times a key has been deleted, even if that was rolled back. */
  int deletions() {
    return deletions;
  }

  /** Returns the key that the running command has just set. */
  BatchKey lastWrittenKey() {
    return ((KeyUndo) undos.getLast()).key;
  }

  /** Clears the undo log, and returns the 1-based number of the next job. */
  int beginJob() {
    undos.clear();
    messagesBeforeJob = messages.size();
    return ++job;
  }

  /** Returns whether a write was rejected because the total size exceeded the limit. */
  boolean hasOverflowed() {
    return overflowed;
  }

  /** Returns whether the running job has written anything. */
  boolean hasWritten() {
    return !undos.isEmpty() || messages.size() > messagesBeforeJob;
  }

  /** Returns the keys that the running job has written, in the order of their first writes. */
  List<BatchKey> keysOfJob() {
    List<BatchKey> keys = new ArrayList<>();
    forEachChange(new Savepoint(0, 0, 0), (key, _) -> keys.add(key));
    return keys;
  }

  Savepoint savepoint() {
    return new Savepoint(undos.size(), messages.size(), bytes);
  }

  void rollBack(Savepoint savepoint) {
    while (undos.size() > savepoint.undos) {
      undos.removeLast().apply();
    }
    if (messages.size() > savepoint.messages) {
      messages.subList(savepoint.messages, messages.size()).clear();
    }
    bytes = savepoint.bytes;
  }

  /**
   * Releases a savepoint. Only the entries needed to undo the whole job are kept, so that a script
   * that writes one key repeatedly does not retain all its versions.
   */
  void release(Savepoint savepoint) {
    for (int i = undos.size() - 1; i >= savepoint.undos; i--) {
      if (undos.get(i).job() == job) {
        // Only one entry remains for each key and part, so their order does not matter.
        undos.set(i, undos.getLast());
        undos.removeLast();
      }
    }
  }

  /** Visits each key written since the savepoint once, with its version at the savepoint. */
  void forEachChange(Savepoint savepoint, BiConsumer<BatchKey, BatchKey.@Nullable Version> action) {
    Set<ByteString> seen = new HashSet<>();
    for (Undo undo : undos.subList(savepoint.undos, undos.size())) {
      if (undo instanceof KeyUndo change && seen.add(change.key.name)) {
        action.accept(change.key, change.old);
      }
    }
  }

  void publish(MessageLog.Message message) {
    messages.add(message);
    grow(message.channel().size() + message.text().size() + MESSAGE_OVERHEAD_BYTES);
  }

  /** Returns the writes that publish the messages. */
  List<Command> messageWrites(int maxValueBytes) {
    return messages.isEmpty() ? List.of() : MessageLog.writes(messages, maxValueBytes);
  }

  /** Sets or deletes the key, and drops its parts. */
  void replace(BatchKey key, @Nullable Item item, long ttlMillis) {
    set(
        key,
        new BatchKey.Version(
            item,
            ttlMillis,
            /* valueChanged= */ true,
            /* partsDropped= */ true,
            /* edits= */ null,
            /* copyOf= */ null,
            /* isPatched= */ false,
            job));
  }

  /** Makes a key a copy of a collection, by referring to the key that stores its pages. */
  void copy(BatchKey source, BatchKey target, Item item) {
    Map<Long, BatchKey.Edit> edits = source.version == null ? null : source.version.edits();
    edits = edits == null ? null : new LinkedHashMap<>(edits);
    set(
        target,
        new BatchKey.Version(
            item,
            /* ttlMillis= */ 0,
            /* valueChanged= */ true,
            /* partsDropped= */ true,
            edits,
            source.partsOwner(),
            /* isPatched= */ false,
            job));
    grow(edits == null ? 0 : edits.size() * LARGE_EDIT_OVERHEAD_BYTES);
  }

  /** Updates the key, and keeps its parts. The key's current state must be known. */
  void change(BatchKey key, @Nullable Item item, boolean valueChanged) {
    BatchKey.Version old = key.version;
    set(
        key,
        old == null || (old.isPatched() && valueChanged)
            ? new BatchKey.Version(
                item, 0, valueChanged, key.stored == null, null, null, /* isPatched= */ false, job)
            : new BatchKey.Version(
                item,
                0,
                valueChanged || old.valueChanged(),
                old.partsDropped(),
                old.edits(),
                old.copyOf(),
                old.isPatched(),
                job));
  }

  /** Starts a new version of a stored string, whose pages {@link #edit} then changes. */
  void patch(BatchKey key, Item item) {
    BatchKey.Version old = key.version;
    set(
        key,
        new BatchKey.Version(
            item,
            /* ttlMillis= */ 0,
            /* valueChanged= */ true,
            /* partsDropped= */ key.stored == null,
            old != null && old.isPatched() ? old.edits() : new LinkedHashMap<>(),
            /* copyOf= */ null,
            /* isPatched= */ true,
            job));
  }

  /** Writes one part of the key, or deletes it if {@code after} is empty. */
  void edit(BatchKey key, long number, ByteString before, ByteString after) {
    BatchKey.Version version = key.version;
    Map<Long, BatchKey.Edit> edits = version == null ? null : version.edits();
    boolean dropped = version == null ? key.stored == null : version.partsDropped();
    if (edits == null) {
      edits = new LinkedHashMap<>();
      long ttlMillis = version == null ? 0 : version.ttlMillis();
      set(
          key,
          new BatchKey.Version(
              key.current(),
              ttlMillis,
              /* valueChanged= */ true,
              dropped,
              edits,
              version == null ? null : version.copyOf(),
              /* isPatched= */ false,
              job));
    }
    BatchKey.Edit old = edits.get(number);
    ByteString stored = old == null ? before : old.before();
    boolean sendsDiff = key.isPatched() || (!dropped && memory == null);
    edits.put(number, new BatchKey.Edit(sendsDiff ? stored : ByteString.EMPTY, after, job));
    undos.add(new PartUndo(edits, number, old));
    int overhead = memory == null ? TxnLimits.PART_OVERHEAD_BYTES : LARGE_EDIT_OVERHEAD_BYTES;
    grow(after.size() - (old == null ? -overhead : old.after().size()));
  }

  private void set(BatchKey key, BatchKey.Version version) {
    BatchKey.Version old = key.version;
    undos.add(new KeyUndo(key, old));
    key.wasCreatedAndDeleted |=
        hasMarks && version.item() == null && old != null && old.item() != null;
    key.version = version;
    deletions += version.item() == null ? 1 : 0;
    grow(sizeOf(version) - sizeOf(old));
  }

  private static int sizeOf(BatchKey.@Nullable Version version) {
    Item item =
        version == null || !version.valueChanged() || version.isPatched() ? null : version.item();
    return item == null ? 0 : item.value().size();
  }

  void grow(int deltaBytes) {
    bytes += deltaBytes;
    if (memory != null) {
      memory.check();
    } else if (bytes > MAX_BYTES) {
      overflowed = true;
      throw LimitExceeded.needsLargeJob();
    }
  }
}
