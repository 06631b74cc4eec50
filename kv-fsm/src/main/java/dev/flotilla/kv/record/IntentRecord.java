package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.DataRecord.PartsId;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A write intent: the stored lock of a large, multi-step transaction on one key, together with the
 * pending write once that is prepared. An intent may own staged pages, which are the new B+tree
 * pages of a collection and are stored as separate records ("parts").
 *
 * @param isGranted false while the intent is queued behind the lock of a small transaction (one
 *     that prepares in a single log entry). A queued intent only blocks new locks
 * @param keyExists whether the key had a record when the lock was granted
 * @param stagedRevision the revision that identifies the staged pages, or 0 if there are none
 * @param nextPage the number of the next staged page to move into the collection. After the commit,
 *     the staged pages replace the old ones over several log entries
 * @param lock a lock record with a single entry and an empty key. Its number is the revision of the
 *     write, or 0 before the write is prepared
 */
public record IntentRecord(
    boolean isGranted, boolean keyExists, long stagedRevision, long nextPage, LockRecord lock)
    implements RecordValue {
  // An intent that is not granted yet, and has neither staged pages nor a write.
  public static final IntentRecord QUEUED =
      new IntentRecord(
          /* isGranted= */ false,
          /* keyExists= */ false,
          /* stagedRevision= */ 0,
          /* nextPage= */ 0,
          lockOf(0, 0, PendingWrite.NONE, ByteString.EMPTY));

  public static IntentRecord granted(@Nullable DataRecord stored) {
    long expiresAtMillis = stored == null ? 0 : stored.expiresAtMillis();
    return new IntentRecord(
        /* isGranted= */ true,
        stored != null,
        0,
        0,
        lockOf(0, expiresAtMillis, PendingWrite.NONE, ByteString.EMPTY));
  }

  private static LockRecord lockOf(
      long revision, long expiresAtMillis, PendingWrite write, ByteString note) {
    return LockRecord.of(
        revision, 0, List.of(new LockRecord.Entry(ByteString.EMPTY, expiresAtMillis, write, note)));
  }

  public LockRecord.Entry entry() {
    return lock.entries().getFirst();
  }

  public boolean isPrepared() {
    return lock.number() != 0;
  }

  public @Nullable PartsId stagedParts() {
    return stagedRevision == 0 ? null : new PartsId(stagedRevision, 0);
  }

  boolean createsKey() {
    return !keyExists && entry().write() instanceof PendingWrite.Value;
  }

  public IntentRecord withStaged(long revision, long page) {
    return new IntentRecord(isGranted, keyExists, revision, page, lock);
  }

  /** Returns a copy with the pending write and its note (an opaque payload for watchers). */
  public IntentRecord withPreparedWrite(long revision, PendingWrite write, ByteString note) {
    return withLock(lockOf(revision, entry().expiresAtMillis(), write, note));
  }

  IntentRecord withLock(LockRecord changed) {
    return new IntentRecord(isGranted, keyExists, stagedRevision, nextPage, changed);
  }

  public static IntentRecord parse(byte[] bytes) {
    RecordReader in = new RecordReader(bytes, RecordFormat.VERSION);
    int flags = in.readByte();
    return new IntentRecord(
        (flags & 1) != 0,
        (flags & 2) != 0,
        in.readNumber(),
        in.readFixedLong(),
        LockRecord.parse(in.readRest()));
  }

  @Override
  public byte[] bytes() {
    return new RecordWriter(10 + RecordWriter.sizeOf(stagedRevision) + lock.bytes().length)
        .writeByte(RecordFormat.VERSION)
        .writeByte((isGranted ? 1 : 0) | (keyExists ? 2 : 0))
        .writeNumber(stagedRevision)
        .writeFixedLong(nextPage)
        .writeBytes(lock.bytes())
        .toArray();
  }
}
