package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.DataRecord.PartsId;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.Attempt;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes and decodes the storage keys of a key-value group, whose layout {@link RecordFormat}
 * defines. The first two bytes of a key are its area: a slot, an index, or the group's metadata.
 * Besides user keys, a slot contains client sessions, parts, and the locks, intents and commit
 * decisions of transaction attempts.
 */
public final class KeyCodec {
  /** Key prefix of the index that lists the user keys of all slots in key order. */
  public static final int ORDERED_INDEX = 0xFFFD;

  /** Key prefix of the entries that are withheld from the expiry index until their move ends. */
  public static final int DEFERRED_EXPIRY = 0xFFFC;

  /** Key prefix of the index of locks, decisions and tombstones. */
  public static final int TXN_INDEX = 0xFFFB;

  /**
   * Key prefix of the ordered index of the pending keys: those that do not exist yet, but that a
   * large transaction creates if it commits.
   */
  public static final int PENDING_KEYS = 0xFFFA;

  /** Key prefix of the {@link PreparedRecord}s. */
  public static final int PREPARED = 0xFFF9;

  /** The size of an attempt's id: its ballot, a random number and the primary slot. */
  private static final int ATTEMPT_BYTES = 18;

  private static final int AREA_BYTES = 2;

  /** The length of the prefix of a record key, which consists of the slot and the record type. */
  public static final int PREFIX_BYTES = 3;

  /** The size of a {@link PartsId}: a revision and an ordinal. */
  private static final int PARTS_ID_BYTES = Long.BYTES + Short.BYTES;

  public static final byte[] SLOT_TABLE = RecordKeys.group(0x01);

  /** The key of the state of slot migrations. */
  public static final byte[] MOVE_STATES = RecordKeys.group(0x02);

  /** The key of the state digest for which the {@link #SUMMARIES} are valid. */
  static final byte[] SUMMARIES_DIGEST = RecordKeys.group(0x03);

  /**
   * Key prefix of summaries, which copy the metadata of large records so that it can be read
   * without their values. Earlier releases do not know summaries, so these are stored in the
   * group's metadata area, which the consistency check of those releases skips.
   */
  private static final byte[] SUMMARIES = RecordKeys.group(0x04);

  public static final byte[] QUOTA_RULES = RecordKeys.group(0x05);

  // The key prefixes of the quotas. The first holds their statistics and scan progress. The others
  // hold per-slot byte counts, by the legacy, the exact and the volatile measure.
  public static final byte[] QUOTA_PROGRESS = RecordKeys.group(0x06);
  public static final byte[] QUOTA_COUNTS = RecordKeys.group(0x07);
  public static final byte[] QUOTA_EXACT_COUNTS = RecordKeys.group(0x10);
  public static final byte[] QUOTA_VOLATILE_COUNTS = RecordKeys.group(0x11);

  /** Key prefix of the index of Redis hashes by the time at which they have expired fields. */
  static final byte[] DUE_KEYS = RecordKeys.group(0x20);

  /** The key of the {@link PendingTombstones} and the position of their sweep. */
  static final byte[] FLUSHES = RecordKeys.group(0x21);

  private KeyCodec() {}

  public static byte[] slotRevisionKey(int slot) {
    return allocateKey(slot, RecordKind.SLOT_REVISION, PREFIX_BYTES);
  }

  public static byte[] session(int slot, long clientHigh, long clientLow) {
    byte[] key = allocateKey(slot, RecordKind.SESSION, PREFIX_BYTES + 16);
    RecordKeys.putLong(key, PREFIX_BYTES, clientHigh);
    RecordKeys.putLong(key, PREFIX_BYTES + 8, clientLow);
    return key;
  }

  public static byte[] dataKey(int slot, ByteString userKey) {
    byte[] key = allocateKey(slot, RecordKind.DATA, PREFIX_BYTES + userKey.size());
    userKey.copyTo(key, PREFIX_BYTES);
    return key;
  }

  /** Returns the record key for a user key, computing its slot. */
  public static byte[] dataKey(ByteString userKey) {
    return dataKey(Slots.of(userKey.toByteArray()), userKey);
  }

  /** Returns the exclusive upper bound of a slot's data records. */
  public static byte[] afterData(int slot) {
    byte[] key = allocateKey(slot, RecordKind.DATA, PREFIX_BYTES);
    key[AREA_BYTES]++;
    return key;
  }

  /** Returns the key of an attempt's lock record in a slot. */
  public static byte[] locks(int slot, Attempt attempt) {
    return attemptKey(slot, RecordKind.LOCKS, attempt);
  }

  /** Returns the key of an attempt's {@link PreparedRecord}. */
  public static byte[] prepared(Attempt attempt) {
    return locks(PREPARED, attempt);
  }

  public static byte[] flushLock(int slot, Attempt attempt) {
    return attemptKey(slot, RecordKind.FLUSH_LOCK, attempt);
  }

  public static byte[] rangeLock(int slot, Attempt attempt) {
    return attemptKey(slot, RecordKind.RANGE_LOCK, attempt);
  }

  static byte[] mark(int slot, long id) {
    byte[] key = allocateKey(slot, RecordKind.MARK, PREFIX_BYTES + Long.BYTES);
    RecordKeys.putLong(key, PREFIX_BYTES, id);
    return key;
  }

  static long markIdOf(byte[] key) {
    return RecordKeys.getLong(key, PREFIX_BYTES);
  }

  public static byte[] tombstone(int slot) {
    return allocateKey(slot, RecordKind.TOMBSTONE, PREFIX_BYTES);
  }

  /** Returns the key of the record that summarizes an attempt's intents in a slot. */
  public static byte[] intentHeader(int slot, Attempt attempt) {
    return attemptKey(slot, RecordKind.INTENT_HEADER, attempt);
  }

  public static byte[] intent(int slot, Attempt attempt, ByteString userKey) {
    byte[] head = attemptKey(slot, RecordKind.INTENT, attempt);
    byte[] key = Arrays.copyOf(head, head.length + userKey.size());
    userKey.copyTo(key, head.length);
    return key;
  }

  /** Returns the exclusive upper bound of an attempt's intents, by incrementing its id. */
  static byte[] afterIntents(int slot, Attempt attempt) {
    return attemptKey(
        slot,
        RecordKind.INTENT,
        attempt.toBuilder().setAnchorSlot(attempt.getAnchorSlot() + 1).build());
  }

  public static ByteString keyOfIntent(byte[] intentKey) {
    return UnsafeByteOperations.unsafeWrap(intentKey).substring(PREFIX_BYTES + ATTEMPT_BYTES);
  }

  /** Returns the prefix of a key's entries among the pending keys. 0x00 becomes 0x00 0xFF. */
  static byte[] pendingKey(ByteString userKey) {
    RecordWriter key =
        new RecordWriter(AREA_BYTES + userKey.size())
            .writeBytes(RecordKeys.allocateWithPrefix(PENDING_KEYS, 0));
    for (int i = 0; i < userKey.size(); i++) {
      key.writeByte(userKey.byteAt(i));
      if (userKey.byteAt(i) == 0) {
        key.writeByte(0xFF);
      }
    }
    return key.toArray();
  }

  /**
   * Returns an intent's entry in the index of pending keys. The entry ends with 0x00 0x00 and the
   * attempt, so that two intents on one key have separate entries. A slot migration may import a
   * key's new intent before it deletes the old one, which would otherwise delete the shared entry.
   */
  static byte[] pendingKey(byte[] intentKey) {
    byte[] start = pendingKey(keyOfIntent(intentKey));
    byte[] key = Arrays.copyOf(start, start.length + 2 + ATTEMPT_BYTES);
    System.arraycopy(intentKey, PREFIX_BYTES, key, start.length + 2, ATTEMPT_BYTES);
    return key;
  }

  static ByteString keyOfPending(byte[] indexKey) {
    RecordWriter key = new RecordWriter(indexKey.length);
    for (int i = AREA_BYTES;
        i < indexKey.length - 2 - ATTEMPT_BYTES;
        i += indexKey[i] == 0 ? 2 : 1) {
      key.writeByte(indexKey[i]);
    }
    return UnsafeByteOperations.unsafeWrap(key.toArray());
  }

  public static byte[] decision(Attempt attempt) {
    return attemptKey(attempt.getAnchorSlot(), RecordKind.DECISION, attempt);
  }

  /** Returns the lower bound of a slot's decisions. The upper bound is {@link #fence}. */
  public static byte[] firstDecision(int slot) {
    return allocateKey(slot, RecordKind.DECISION, PREFIX_BYTES);
  }

  /** Returns the key of the record that prevents aborted attempts from committing in the slot. */
  public static byte[] fence(int slot) {
    return allocateKey(slot, RecordKind.FENCE, PREFIX_BYTES);
  }

  private static byte[] attemptKey(int slot, RecordKind kind, Attempt attempt) {
    byte[] key = allocateKey(slot, kind, PREFIX_BYTES + ATTEMPT_BYTES);
    ByteBuffer.wrap(key, PREFIX_BYTES, ATTEMPT_BYTES)
        .putLong(attempt.getBallot())
        .putLong(attempt.getRandom())
        .putShort((short) attempt.getAnchorSlot());
    return key;
  }

  /** Extracts the attempt from the key of a lock, intent or decision record. */
  public static Attempt attemptOf(byte[] key) {
    ByteBuffer fields = ByteBuffer.wrap(key).position(PREFIX_BYTES);
    return Attempt.newBuilder()
        .setBallot(fields.getLong())
        .setRandom(fields.getLong())
        .setAnchorSlot(fields.getShort())
        .build();
  }

  public static byte[] part(int slot, PartsId id, long number) {
    byte[] key = partsKey(slot, RecordKind.PART, id, Long.BYTES);
    RecordKeys.putLong(key, PREFIX_BYTES + PARTS_ID_BYTES, number);
    return key;
  }

  /** Returns the key of the garbage record that schedules the given parts for deletion. */
  public static byte[] garbage(int slot, PartsId id) {
    return partsKey(slot, RecordKind.GARBAGE, id, 0);
  }

  private static byte[] partsKey(int slot, RecordKind kind, PartsId id, int moreBytes) {
    byte[] key = allocateKey(slot, kind, PREFIX_BYTES + PARTS_ID_BYTES + moreBytes);
    ByteBuffer.wrap(key, PREFIX_BYTES, PARTS_ID_BYTES)
        .putLong(id.revision())
        .putShort((short) id.ordinal());
    return key;
  }

  /** Extracts the id of the parts from the key of a part or of a garbage record. */
  public static PartsId partsIdOf(byte[] key) {
    ByteBuffer fields = ByteBuffer.wrap(key).position(PREFIX_BYTES);
    return new PartsId(fields.getLong(), fields.getShort());
  }

  public static long partNumberOf(byte[] key) {
    return RecordKeys.getLong(key, PREFIX_BYTES + PARTS_ID_BYTES);
  }

  /** Returns a user key's ordered-index key, which is also the start of a scan from that key. */
  public static byte[] orderedIndexKey(ByteString userKey) {
    byte[] key = RecordKeys.allocateWithPrefix(ORDERED_INDEX, userKey.size());
    userKey.copyTo(key, AREA_BYTES);
    return key;
  }

  /** Returns the ordered-index key for a data record. */
  static byte[] orderedIndexKey(byte[] dataKey) {
    return orderedIndexKey(userKey(dataKey));
  }

  public static ByteString userKey(byte[] dataKey) {
    return UnsafeByteOperations.unsafeWrap(dataKey, PREFIX_BYTES, userKeyBytes(dataKey));
  }

  /** Extracts the user key from an ordered-index key. */
  public static ByteString userKeyOfIndexKey(byte[] indexKey) {
    return UnsafeByteOperations.unsafeWrap(indexKey, AREA_BYTES, indexKey.length - AREA_BYTES);
  }

  /** Returns the key under which a record's expiry is deferred. */
  public static byte[] deferredExpiryKey(byte[] recordKey) {
    return inArea(DEFERRED_EXPIRY, recordKey);
  }

  /** Returns the key of a record's entry in the index of locks and decisions. */
  static byte[] txnIndex(byte[] recordKey) {
    return inArea(TXN_INDEX, recordKey);
  }

  /** Returns the key of a record's summary. */
  static byte[] summary(byte[] recordKey) {
    byte[] key = Arrays.copyOf(SUMMARIES, SUMMARIES.length + recordKey.length);
    System.arraycopy(recordKey, 0, key, SUMMARIES.length, recordKey.length);
    return key;
  }

  /** Extracts the record key from a key returned by {@link #summary}. */
  static byte[] recordOfSummary(byte[] summaryKey) {
    return Arrays.copyOfRange(summaryKey, SUMMARIES.length, summaryKey.length);
  }

  private static byte[] inArea(int area, byte[] recordKey) {
    byte[] key = RecordKeys.allocateWithPrefix(area, recordKey.length);
    System.arraycopy(recordKey, 0, key, AREA_BYTES, recordKey.length);
    return key;
  }

  /** Extracts the record key from a {@link #deferredExpiryKey} or a {@link #txnIndex} key. */
  public static byte[] recordOf(byte[] indexKey) {
    return Arrays.copyOfRange(indexKey, AREA_BYTES, indexKey.length);
  }

  public static int slotOf(byte[] key) {
    return RecordKeys.area(key);
  }

  /** Returns whether the bytes are the key of a {@link RecordKind#PART}. */
  public static boolean isPart(byte[] key) {
    return key.length > PREFIX_BYTES && typeOf(key) == RecordKind.PART.type;
  }

  /** Returns whether the bytes are the key of a {@link RecordKind#MARK}. */
  public static boolean isMark(byte[] key) {
    return typeOf(key) == RecordKind.MARK.type;
  }

  static int typeOf(byte[] key) {
    return key[2] & 0xFF;
  }

  public static int userKeyBytes(byte[] dataKey) {
    return dataKey.length - PREFIX_BYTES;
  }

  private static byte[] allocateKey(int slot, RecordKind kind, int length) {
    byte[] key = RecordKeys.allocateWithPrefix(slot, length - AREA_BYTES);
    key[2] = (byte) kind.type;
    return key;
  }
}
