package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.expiry.FieldExpiry;
import dev.flotilla.proto.kv.v1.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * The type, value and expiration time of an existing Redis key.
 *
 * @param value a string, or the encoded B+tree root of a collection
 * @param expiresAtMillis the expiration time on the clock of {@link KeyView#now}, or 0 if the key
 *     does not expire
 */
public record Item(KeyType type, ByteString value, long expiresAtMillis) {
  /**
   * Creates an item from a record that was read from the cluster.
   *
   * @param effectiveExpiryMillis when the record disappears: at the key's own expiration time, or
   *     earlier if all fields of a hash expire before that
   */
  public static Item ofStored(ValueType type, ByteString value, long effectiveExpiryMillis) {
    return new Item(
        KeyType.of(type), value, FieldExpiry.keyExpiryOf(type, value, effectiveExpiryMillis));
  }

  /**
   * Returns the summary of field expiration times with which a hash's stored value begins, or null
   * unless this is a hash with expiring fields.
   */
  public @Nullable FieldExpiry fieldExpiry() {
    FieldExpiry fields = FieldExpiry.of(type.storedType(), value);
    return fields == null ? null : fields.withKeyExpiry(expiresAtMillis);
  }

  /**
   * Returns the type, for a command whose reply depends on it.
   *
   * @throws CommandError if the type is {@link KeyType#UNKNOWN}
   */
  public KeyType knownType() {
    return type.requireKnown();
  }
}
