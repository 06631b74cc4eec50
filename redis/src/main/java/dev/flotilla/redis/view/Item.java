package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;

/**
 * A key that is present.
 *
 * @param value a string, or the root of a collection
 * @param expiresAtMillis in the time of {@link KeyView#now}; 0 = never
 */
public record Item(KeyType type, ByteString value, long expiresAtMillis) {
  /**
   * The type, for a command whose answer depends on it.
   *
   * @throws CommandError if it is {@link KeyType#UNKNOWN}
   */
  public KeyType knownType() {
    return type.known();
  }
}
