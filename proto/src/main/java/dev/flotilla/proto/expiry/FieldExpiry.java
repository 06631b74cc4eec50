package dev.flotilla.proto.expiry;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.kv.v1.ValueType;
import java.nio.ByteBuffer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The header of a hash whose fields have deadlines, from level 7 on. It begins the key's value, so
 * nodes can expire, index and restore the key without reading its pages.
 *
 * <p>It is stored as 0x02, its length, and the components in eight bytes each. Times are
 * milliseconds of the group's clock, and 0 means none.
 *
 * @param keyExpiresAt the key's own expiry, which the group fills in at each write
 * @param emptyAt the last deadline, if all fields have one. The key ends then at the latest
 * @param nextAt the first deadline above the watermark
 * @param watermark a field has expired exactly if its deadline is at or below this time. It is 0
 *     while no expired field is stored
 * @param shift what restores have added to the deadlines in the pages
 * @param expiredFields the number of expired fields that are still stored
 */
public record FieldExpiry(
    long keyExpiresAt, long emptyAt, long nextAt, long watermark, long shift, long expiredFields) {
  public static final FieldExpiry NONE = new FieldExpiry(0, 0, 0, 0, 0, 0);

  private static final byte FORMAT = 2;
  private static final byte COMPONENT_BYTES = 6 * Long.BYTES;

  public static final int BYTES = 2 + COMPONENT_BYTES;

  /** No root is this large. Nodes can therefore replace larger values without reading them. */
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

  /** Keeps the sums of a restore far from overflow, whatever a client has written. */
  private boolean isInRange() {
    return keyExpiresAt >= 0 && (emptyAt | nextAt | watermark | shift | expiredFields) >>> 62 == 0;
  }

  /** Returns a key's own expiry, given the time at which its group says that the key ends. */
  public static long keyExpiryOf(ValueType type, ByteString value, long endsAtMillis) {
    FieldExpiry header = endsAtMillis == 0 ? null : of(type, value);
    return header == null ? endsAtMillis : header.keyExpiresAt;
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

  /** Returns a value with this header in place of its own. */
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

  /** When the key ends, by its own expiry or with its last field. */
  public long endsAt() {
    return keyExpiresAt == 0 || (emptyAt != 0 && emptyAt < keyExpiresAt) ? emptyAt : keyExpiresAt;
  }

  /** When a balancer has fields to remove; 0 if the whole key ends first. */
  public long dueAt() {
    long due = watermark != 0 ? watermark : nextAt;
    return endsAt() != 0 && endsAt() <= due ? 0 : due;
  }
}
