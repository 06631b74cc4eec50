package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.state.RecordKeys;
import java.util.Arrays;

/** Encodes and decodes engine keys; see {@link RecordFormat}. */
final class KeyCodec {
  static final int TYPE_SLOT = 0x00;
  static final int TYPE_SESSION = 0x10;
  static final int TYPE_DATA = 0x20;

  /** Key prefix of the ordered key index. */
  static final int ORDERED = 0xFFFD;

  /** Key prefix of {@link DeferredExpiry}. */
  static final int DEFERRED = 0xFFFC;

  private static final int AREA_BYTES = 2;

  /** Slot and type. */
  static final int HEAD_BYTES = 3;

  static final byte[] SLOT_TABLE = RecordKeys.group(0x01);
  static final byte[] TRANSFERS = RecordKeys.group(0x02);

  private KeyCodec() {}

  static byte[] slot(int slot) {
    return head(slot, TYPE_SLOT, HEAD_BYTES);
  }

  static byte[] session(int slot, long clientHigh, long clientLow) {
    byte[] key = head(slot, TYPE_SESSION, HEAD_BYTES + 16);
    RecordKeys.putLong(key, HEAD_BYTES, clientHigh);
    RecordKeys.putLong(key, HEAD_BYTES + 8, clientLow);
    return key;
  }

  static byte[] data(int slot, ByteString userKey) {
    byte[] key = head(slot, TYPE_DATA, HEAD_BYTES + userKey.size());
    userKey.copyTo(key, HEAD_BYTES);
    return key;
  }

  /** The ordered-index key for a user key; also the start of a scan from that key. */
  static byte[] ordered(ByteString userKey) {
    byte[] key = RecordKeys.allocate(ORDERED, userKey.size());
    userKey.copyTo(key, AREA_BYTES);
    return key;
  }

  /** The ordered-index key for a data record. */
  static byte[] ordered(byte[] dataKey) {
    return ordered(UnsafeByteOperations.unsafeWrap(dataKey, HEAD_BYTES, userKeyBytes(dataKey)));
  }

  /** Extracts the user key from an ordered-index key. */
  static ByteString orderedKey(byte[] indexKey) {
    return UnsafeByteOperations.unsafeWrap(indexKey, AREA_BYTES, indexKey.length - AREA_BYTES);
  }

  /** The key under which a record's entry of the expiry index waits. */
  static byte[] deferred(byte[] recordKey) {
    byte[] key = RecordKeys.allocate(DEFERRED, recordKey.length);
    System.arraycopy(recordKey, 0, key, AREA_BYTES, recordKey.length);
    return key;
  }

  static byte[] deferredRecord(byte[] deferredKey) {
    return Arrays.copyOfRange(deferredKey, AREA_BYTES, deferredKey.length);
  }

  static int slotOf(byte[] key) {
    return RecordKeys.area(key);
  }

  static int typeOf(byte[] key) {
    return key[2] & 0xFF;
  }

  static int userKeyBytes(byte[] dataKey) {
    return dataKey.length - HEAD_BYTES;
  }

  private static byte[] head(int slot, int type, int length) {
    byte[] key = RecordKeys.allocate(slot, length - AREA_BYTES);
    key[2] = (byte) type;
    return key;
  }
}
