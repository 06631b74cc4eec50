package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.proto.kv.v1.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * The type, value and expiration time of an existing Redis key. A collection's value is its encoded
 * B+tree root. The time is on the clock of {@link KeyView#now}, or 0 for no expiry.
 */
public record Item(KeyType type, ByteString value, long expiresAtMillis) {
  /**
   * Creates an item from a stored record. The effective expiry is the key's own expiration time, or
   * earlier if all fields of a hash expire before that.
   */
  public static Item ofStored(ValueType type, ByteString value, long effectiveExpiryMillis) {
    return new Item(
        KeyType.of(type), value, FieldExpiry.keyExpiryOf(type, value, effectiveExpiryMillis));
  }

  /** Returns the header of a hash with expiring fields, or null for any other item. */
  public @Nullable FieldExpiry fieldExpiry() {
    FieldExpiry fields = FieldExpiry.of(type.storedType(), value);
    return fields == null ? null : fields.withKeyExpiry(expiresAtMillis);
  }

  /** Returns the type, or throws a {@link CommandError} if it is {@link KeyType#UNKNOWN}. */
  public KeyType knownType() {
    return type.requireKnown();
  }
}
