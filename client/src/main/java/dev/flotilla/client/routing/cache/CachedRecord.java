package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.ValueType;

/**
 * A cached copy of a key's stored record, without its parts.
 *
 * @param revision the key's revision, which a change of only the expiry leaves unchanged
 * @param changeRevision the revision of the last change to the value or expiry, or 0 if the key is
 *     absent
 * @param expiresAtMillis the expiry time on the group's clock, or 0 if the key never expires
 * @param mayHaveParts false only if the key certainly has no parts
 */
public record CachedRecord(
    ValueType type,
    ByteString value,
    long revision,
    long changeRevision,
    long expiresAtMillis,
    boolean mayHaveParts) {
  public static final CachedRecord ABSENT =
      new CachedRecord(
          ValueType.VALUE_TYPE_STRING, ByteString.EMPTY, 0, 0, 0, /* mayHaveParts= */ false);

  public boolean isPresent() {
    return changeRevision != 0;
  }

  boolean isExpired(long groupMillis) {
    return expiresAtMillis != 0 && expiresAtMillis <= groupMillis;
  }
}
