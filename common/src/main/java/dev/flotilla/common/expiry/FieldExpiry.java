package dev.flotilla.common.expiry;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.kv.v1.ValueType;
import java.nio.ByteBuffer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The header of a Redis hash whose fields have expiry deadlines. The header precedes the root of
 * the hash's B+tree in the key's value, so nodes can expire, index and restore the key without
 * reading the tree's pages.
 *
 * <p>The encoding is the byte 0x02, a length byte, and the components as eight bytes each. Times
 * are milliseconds on the group's clock, or 0 if there is none.
 *
 * @param keyExpiresAt the expiry time of the key itself, which the group fills in on each write
 * @param emptyAt the latest field deadline if all fields have one. The key expires no later
 * @param nextAt the earliest field deadline above the watermark
 * @param watermark a field is expired if and only if its deadline is at or below this time. A
 *     command that finds fields past their deadline raises the watermark, and the fields are
 *     deleted later. The watermark is 0 while no expired field is stored
 * @param shift the total time by which restores have postponed the deadlines stored in the pages
 * @param expiredFields the number of expired fields that are still stored
 */
public record FieldExpiry(
    long keyExpiresAt, long emptyAt, long nextAt, long watermark, long shift, long expiredFields) {
  public static final FieldExpiry NONE = new FieldExpiry(0, 0, 0, 0, 0, 0);

  private static final byte FORMAT = 2;
  private static final byte COMPONENT_BYTES = 6 * Long.BYTES;

  public static final int BYTES = 2 + COMPONENT_BYTES;

  /**
   * An exclusive upper bound on the size of a B+tree's root. A node that overwrites a larger value
   * therefore need not read that value to look for this header.
   */
  public static final int ROOT_LIMIT_BYTES = 32 << 10;

  /** Returns the header of a key's value, or null if the value has no valid one. */
  public static @Nullable FieldExpiry of(ValueType type, ByteString value) {
    if (type != ValueType.VALUE_TYPE_HASH
        || value.size() < BYTES
        || value.size() >= ROOT_LIMIT_BYTES
        || value.byteAt(0) != FORMAT
        || value.byteAt(1) != COMPONENT_BYTES) {
      return null;
    }
    ByteBuffer in = value.substring(2, BYTES).asReadOnlyByteBuffer();
    FieldExpiry header =
        new FieldExpiry(
            in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong());
    return header.isInRange() ? header : null;
  }

  /** Returns whether a restore cannot overflow the components, whatever a client has written. */
  private boolean isInRange() {
    return keyExpiresAt >= 0 && (emptyAt | nextAt | watermark | shift | expiredFields) >>> 62 == 0;
  }

  /** Returns the key's own expiry time, given the effective one that its group reports. */
  public static long keyExpiryOf(ValueType type, ByteString value, long effectiveExpiryMillis) {
    FieldExpiry header = effectiveExpiryMillis == 0 ? null : of(type, value);
    return header == null ? effectiveExpiryMillis : header.keyExpiresAt;
  }

  public byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .put(FORMAT)
        .put(COMPONENT_BYTES)
        .putLong(keyExpiresAt)
        .putLong(emptyAt)
        .putLong(nextAt)
        .putLong(watermark)
        .putLong(shift)
        .putLong(expiredFields)
        .array();
  }

  /** Returns a copy of the value with its header replaced by this one. */
  public ByteString replaceIn(ByteString value) {
    byte[] bytes = value.toByteArray();
    System.arraycopy(encode(), 0, bytes, 0, BYTES);
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  public FieldExpiry withKeyExpiry(long atMillis) {
    return new FieldExpiry(atMillis, emptyAt, nextAt, watermark, shift, expiredFields);
  }

  /** Postpones the deadlines of all fields. */
  public FieldExpiry shiftedBy(long millis) {
    LongUnaryOperator later = at -> at == 0 ? 0 : at + millis;
    return new FieldExpiry(
        keyExpiresAt,
        later.applyAsLong(emptyAt),
        later.applyAsLong(nextAt),
        later.applyAsLong(watermark),
        shift + millis,
        expiredFields);
  }

  /** Returns when the key expires, by its own TTL or with its last field, or 0 if never. */
  public long effectiveExpiry() {
    return keyExpiresAt == 0 || (emptyAt != 0 && emptyAt < keyExpiresAt) ? emptyAt : keyExpiresAt;
  }

  /** Returns when the hash next has expired fields to remove, or 0 if the key expires first. */
  public long dueAt() {
    long due = watermark != 0 ? watermark : nextAt;
    return effectiveExpiry() != 0 && effectiveExpiry() <= due ? 0 : due;
  }
}
