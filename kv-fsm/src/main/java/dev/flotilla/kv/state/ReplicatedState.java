package dev.flotilla.kv.state;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state of a state machine at one log position: the storage engine's records, the staged
 * (buffered) changes on top of them, and the values that every command needs in memory. Every
 * change of a replicated record goes through {@link #replace}, which updates the digest that is
 * used to detect diverged replicas.
 */
public abstract class ReplicatedState {
  /** The size after which a list of keys or records ends, and is worked off before the next. */
  public static final int STEP_BYTES = 1 << 20;

  /** The heap that an element of such a list takes besides its bytes. */
  public static final int RECORD_OVERHEAD_BYTES = 96;

  private static final int VERSION = 1;

  /** Upper limit of the replicated clock (the year 144,683), whatever timestamp a leader sets. */
  private static final long MAX_CLOCK_MILLIS = 1L << 52;

  private final WriteBatch staged;
  private final List<Runnable> beforeCommit = new ArrayList<>();
  private final List<Runnable> onDiscard = new ArrayList<>();
  private AppliedPosition applied = AppliedPosition.NONE;
  private long clockMillis;
  private long digest;
  private long keys;
  private long keyAndValueBytes;
  private long savedDigest;
  private long savedKeys;
  private long savedKeyAndValueBytes;

  protected ReplicatedState(KvEngine engine) {
    staged = new WriteBatch(engine);
  }

  /** Reloads the values from the header. Call when the engine's content is replaced. */
  public void load() {
    byte[] header = staged.get(RecordKeys.HEADER);
    if (header == null) {
      applied = AppliedPosition.NONE;
      clockMillis = digest = keys = keyAndValueBytes = 0;
      loadHeaderExtension(new RecordReader(new byte[0]));
      return;
    }
    RecordReader reader = new RecordReader(header, VERSION);
    applied = new AppliedPosition(reader.readNumber(), reader.readNumber());
    clockMillis = reader.readNumber();
    digest = reader.readFixedLong();
    keys = reader.readNumber();
    keyAndValueBytes = reader.readNumber();
    loadHeaderExtension(reader);
  }

  /** Reads what {@link #writeHeaderExtension} wrote. The reader may be at its end. */
  protected void loadHeaderExtension(RecordReader header) {}

  /**
   * Appends data that can be recomputed from the records, such as key counts, to the header of a
   * commit. Releases before 0.6 ignore the extension and drop it when they commit, so an extension
   * that is present is never outdated.
   */
  protected void writeHeaderExtension(RecordWriter header) {}

  /** Discards staged changes and reloads the engine's state. */
  public void discardStaged() {
    onDiscard.forEach(Runnable::run);
    staged.discard();
    load();
  }

  /** Registers a hook that drops what a {@link #beforeCommit} hook would have staged. */
  final void onDiscard(Runnable action) {
    onDiscard.add(action);
  }

  /** Sets a savepoint for {@link #rollback}, which is valid until the next savepoint or commit. */
  public void setSavepoint() {
    staged.setSavepoint();
    savedDigest = digest;
    savedKeys = keys;
    savedKeyAndValueBytes = keyAndValueBytes;
  }

  /** Undoes all changes since the savepoint. */
  public void rollback() {
    staged.rollback();
    digest = savedDigest;
    keys = savedKeys;
    keyAndValueBytes = savedKeyAndValueBytes;
  }

  public final WriteBatch stagedWrites() {
    return staged;
  }

  public final byte @Nullable [] get(byte[] key) {
    return staged.get(key);
  }

  /**
   * Reads a client's session record, or returns null if there is none. Must be called before a
   * session is created, so that a subclass can add the key to its Bloom filter of sessions.
   */
  protected byte @Nullable [] session(byte[] key) {
    return get(key);
  }

  /** Visits the records from a key (inclusive) on that share its first two bytes, its area. */
  public final void scanWithinPrefix(byte[] from, KvEngine.Visitor visitor) {
    staged.scanArea(from, null, visitor);
  }

  /** Visits {@code [from, to)} within one area. A null {@code to} means the end of the area. */
  public final void scanWithinPrefix(byte[] from, byte @Nullable [] to, KvEngine.Visitor visitor) {
    staged.scanArea(from, to, visitor);
  }

  /**
   * Visits up to {@code limit} records like {@link #scanWithinPrefix}, but reads them in steps of
   * about {@link #STEP_BYTES}, so that the visitor may write. It must not change a record of the
   * range that it has not been given yet.
   *
   * @param step receives each step's records, and returns whether to continue
   */
  public final void scanInSteps(
      byte[] from, byte @Nullable [] to, int limit, Predicate<List<Stored>> step) {
    int left = limit;
    for (byte[] next = from; left > 0; ) {
      List<Stored> records = new ArrayList<>();
      int wanted = left;
      long[] bytes = {0};
      staged.scanArea(
          next,
          to,
          (key, value) -> {
            records.add(new Stored(key, value));
            bytes[0] += RECORD_OVERHEAD_BYTES + key.length + value.length;
            return records.size() < wanted && bytes[0] < STEP_BYTES;
          });
      if (records.isEmpty() || !step.test(records) || bytes[0] < STEP_BYTES) {
        return;
      }
      left -= records.size();
      next = RecordKeys.after(records.getLast().key());
    }
  }

  /** A record under its storage key. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Stored(byte[] key, byte[] value) {}

  /** Replaces a replicated record, and returns the digest's change. Null stands for absent. */
  public final long replace(byte[] key, byte @Nullable [] before, byte @Nullable [] after) {
    return replaceHashed(key, before == null ? null : RecordHash.of(before), after);
  }

  /** Like {@link #replace}, but needs only the hash and size of the old record. */
  public final long replaceHashed(
      byte[] key, @Nullable RecordHash before, byte @Nullable [] after) {
    long change = StateDigest.changeFromHash(key, before, after);
    digest += change;
    if (before != null) {
      // The engine schedules compactions by how many stored bytes have become obsolete.
      staged.addFreedBytes(
          after == null ? key.length + before.bytes() : Math.max(0, before.bytes() - after.length));
    }
    if (after == null) {
      staged.delete(key);
    } else if (before == null) {
      staged.putNew(key, after);
    } else {
      staged.put(key, after);
    }
    onReplaced(key, after, change);
    return change;
  }

  /**
   * Like {@link #replace}, for a record that is usually deleted before it reaches the disk. The
   * deletion is not counted as freed space, which would cause needless flushes and compactions.
   */
  public final long replaceShortLived(
      byte[] key, @Nullable RecordHash before, byte @Nullable [] after) {
    long change = StateDigest.changeFromHash(key, before, after);
    digest += change;
    if (before == null && after != null) {
      staged.putShortLived(key, after);
    } else {
      // Putting ABSENT deletes the key.
      staged.put(key, after == null ? KvEngine.ABSENT : after);
    }
    onReplaced(key, after, change);
    return change;
  }

  /** Called for every {@link #replace}. */
  protected void onReplaced(byte[] key, byte @Nullable [] after, long digestChange) {}

  /** Returns the sum of the hashes of all replicated records. */
  public final long digest() {
    return digest;
  }

  /** Updates the digest for records that a restore has written directly to the engine. */
  public final void addToDigest(long change) {
    digest += change;
  }

  /** Adds to the number of keys and to the size of keys and values. */
  public final void adjustCounts(int keysDelta, long bytesDelta) {
    keys += keysDelta;
    keyAndValueBytes += bytesDelta;
  }

  public final long keys() {
    return keys;
  }

  public final long keyAndValueBytes() {
    return keyAndValueBytes;
  }

  /** Advances the replicated clock to the leader's timestamp. The clock never moves backwards. */
  public final void advanceClock(long timestampMillis) {
    clockMillis = Math.max(clockMillis, Math.min(timestampMillis, MAX_CLOCK_MILLIS));
  }

  public final long clockMillis() {
    return clockMillis;
  }

  public final AppliedPosition applied() {
    return applied;
  }

  /**
   * Writes the staged changes and their log position in one atomic batch. The in-memory position
   * advances only after the engine has accepted the batch (H36 and H9).
   */
  public final void commit(AppliedPosition position) {
    beforeCommit.forEach(Runnable::run);
    onCommit();
    RecordWriter header =
        new RecordWriter(80)
            .writeByte(VERSION)
            .writeNumber(position.index())
            .writeNumber(position.term())
            .writeNumber(clockMillis)
            .writeFixedLong(digest)
            .writeNumber(keys)
            .writeNumber(keyAndValueBytes);
    writeHeaderExtension(header);
    staged.put(RecordKeys.HEADER, header.toArray());
    staged.commit();
    applied = position;
  }

  /** Called by each commit, once the digest is final. */
  protected void onCommit() {}

  /** Registers a hook that stages frequently changing records once per commit. */
  public final void beforeCommit(Runnable action) {
    beforeCommit.add(action);
  }

  /** Returns the hash of all replicated records, the clock and the {@link #groupMetadataRecord}. */
  public final long stateHash() {
    return stateHash(digest);
  }

  /** Returns the state hash for a recomputed digest. */
  public final long stateHash(long recomputedDigest) {
    return StateDigest.ofState(recomputedDigest, clockMillis, groupMetadataRecord());
  }

  /** Returns the encoded group-wide settings and counters, which belong to no key. */
  protected abstract byte[] groupMetadataRecord();
}
