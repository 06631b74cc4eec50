package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.state.RecordKeys;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the storage keys of the MVCC store. The first two bytes of a key are its
 * area, which selects the kind of record. The package documentation has the full layout.
 */
final class MvccKeys {
  static final int SESSION = 0x0010;
  static final int LEASE = 0x0020;
  static final int LEASE_KEY = 0x0030;
  static final int CURRENT = 0x0040;
  static final int PAST = 0x0050;
  static final int EVENT = 0x0060;
  static final int DEFERRED = 0x0070;

  /** The key of the store's metadata record. */
  static final byte[] STORE = RecordKeys.group(0x01);

  /** An offset within a revision (etcd's sub-revision) that sorts after all real ones. */
  static final int MAX_OFFSET = Integer.MAX_VALUE;

  private static final int AREA_BYTES = 2;
  private static final int REVISION_BYTES = 12;

  private MvccKeys() {}

  /** Returns the key of a client's retry session, given the halves of its 128-bit id. */
  static byte[] session(long clientHigh, long clientLow) {
    byte[] key = RecordKeys.allocateWithPrefix(SESSION, 16);
    RecordKeys.putLong(key, AREA_BYTES, clientHigh);
    RecordKeys.putLong(key, AREA_BYTES + 8, clientLow);
    return key;
  }

  static byte[] lease(long id) {
    byte[] key = RecordKeys.allocateWithPrefix(LEASE, 8);
    RecordKeys.putLong(key, AREA_BYTES, id);
    return key;
  }

  /** Returns the smallest key greater than {@code lease(id)}. */
  static byte[] afterLease(long id) {
    return Arrays.copyOf(lease(id), AREA_BYTES + 9);
  }

  static long leaseId(byte[] attachment) {
    return RecordKeys.getLong(attachment, AREA_BYTES);
  }

  /** Key of the record that attaches a key to a lease. An empty key gives the lease's prefix. */
  static byte[] attachment(long id, ByteString userKey) {
    byte[] key = RecordKeys.allocateWithPrefix(LEASE_KEY, 8 + userKey.size());
    RecordKeys.putLong(key, AREA_BYTES, id);
    userKey.copyTo(key, AREA_BYTES + 8);
    return key;
  }

  /** Returns the exclusive end of a lease's attachments, or null for the end of the area. */
  static byte @Nullable [] afterAttachments(long id) {
    return id == -1 ? null : attachment(id + 1, ByteString.EMPTY);
  }

  static ByteString userKeyOfAttachment(byte[] attachment) {
    return suffix(attachment, AREA_BYTES + 8);
  }

  static byte[] current(ByteString userKey) {
    byte[] key = RecordKeys.allocateWithPrefix(CURRENT, userKey.size());
    userKey.copyTo(key, AREA_BYTES);
    return key;
  }

  static byte[] deferred(ByteString userKey) {
    byte[] key = RecordKeys.allocateWithPrefix(DEFERRED, userKey.size());
    userKey.copyTo(key, AREA_BYTES);
    return key;
  }

  static ByteString userKeyOfDeferred(byte[] key) {
    return suffix(key, AREA_BYTES);
  }

  static ByteString userKeyOfCurrent(byte[] key) {
    return suffix(key, AREA_BYTES);
  }

  /**
   * Key of the value that the given change replaced. The user key is escaped (0x00 becomes 0x00
   * 0xFF) and terminated by two zero bytes, so its records are adjacent and sorted by user key.
   */
  static byte[] past(ByteString userKey, long revision, int offset) {
    int zeros = 0;
    for (int i = 0; i < userKey.size(); i++) {
      zeros += userKey.byteAt(i) == 0 ? 1 : 0;
    }
    byte[] key = RecordKeys.allocateWithPrefix(PAST, userKey.size() + zeros + 2 + REVISION_BYTES);
    int at = AREA_BYTES;
    for (int i = 0; i < userKey.size(); i++) {
      byte next = userKey.byteAt(i);
      key[at++] = next;
      if (next == 0) {
        key[at++] = (byte) 0xFF;
      }
    }
    putRevision(key, at + 2, revision, offset);
    return key;
  }

  static ByteString userKeyOfPast(byte[] key) {
    byte[] userKey = new byte[key.length - AREA_BYTES - 2 - REVISION_BYTES];
    int length = 0;
    for (int at = AREA_BYTES; at < key.length - REVISION_BYTES - 2; at++) {
      userKey[length++] = key[at];
      if (key[at] == 0) {
        at++;
      }
    }
    return UnsafeByteOperations.unsafeWrap(userKey, 0, length);
  }

  static byte[] event(long revision, int offset) {
    byte[] key = RecordKeys.allocateWithPrefix(EVENT, REVISION_BYTES);
    putRevision(key, AREA_BYTES, revision, offset);
    return key;
  }

  /** Extracts the revision of an event, or the revision that replaced a past value. */
  static long revision(byte[] key) {
    return RecordKeys.getLong(key, key.length - REVISION_BYTES);
  }

  /** Extracts the position of a change within its revision. */
  static int offset(byte[] key) {
    int offset = 0;
    for (int at = key.length - 4; at < key.length; at++) {
      offset = offset << 8 | (key[at] & 0xFF);
    }
    return offset;
  }

  private static void putRevision(byte[] key, int at, long revision, int offset) {
    RecordKeys.putLong(key, at, revision);
    for (int i = 0; i < 4; i++) {
      key[at + 8 + i] = (byte) (offset >>> (24 - 8 * i));
    }
  }

  private static ByteString suffix(byte[] key, int from) {
    return UnsafeByteOperations.unsafeWrap(key, from, key.length - from);
  }
}
