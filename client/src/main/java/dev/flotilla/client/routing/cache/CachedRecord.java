package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.ValueType;

/**
 * A key as its group stores it, without its parts.
 *
 * @param changeRevision 0 = the key is absent
 * @param expiresAtMillis on the group's clock; 0 = never
 * @param mayHaveParts false only if it certainly has none
 */
public record CachedRecord(
    ValueType type,
    ByteString value,
    long revision,
    long changeRevision,
    long expiresAtMillis,
    boolean mayHaveParts) {
  public static final CachedRecord ABSENT =
      new CachedRecord(ValueType.VALUE_TYPE_STRING, ByteString.EMPTY, 0, 0, 0, false);

  public boolean isPresent() {
    return changeRevision != 0;
  }

  boolean isDue(long groupMillis) {
    return expiresAtMillis != 0 && expiresAtMillis <= groupMillis;
  }
}
