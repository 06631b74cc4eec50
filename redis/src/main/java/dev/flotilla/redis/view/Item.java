package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.expiry.FieldExpiry;
import dev.flotilla.proto.kv.v1.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * A key that is present.
 *
 * @param value a string, or the root of a collection
 * @param expiresAtMillis in the time of {@link KeyView#now}; 0 = never
 */
public record Item(KeyType type, ByteString value, long expiresAtMillis) {
  /**
   * Creates the item of a key that a group has returned.
   *
   * @param endsAtMillis the group's time of expiry, which for a hash may be that of its last field
   */
  public static Item ofStored(ValueType type, ByteString value, long endsAtMillis) {
    return new Item(KeyType.of(type), value, FieldExpiry.keyExpiryOf(type, value, endsAtMillis));
  }

  /** The header that a group stores for this item; null unless fields of it have deadlines. */
  public @Nullable FieldExpiry fieldExpiry() {
    FieldExpiry fields = FieldExpiry.of(type.stored(), value);
    return fields == null ? null : fields.withKeyExpiry(expiresAtMillis);
  }

  /**
   * The type, for a command whose answer depends on it.
   *
   * @throws CommandError if it is {@link KeyType#UNKNOWN}
   */
  public KeyType knownType() {
    return type.known();
  }
}
