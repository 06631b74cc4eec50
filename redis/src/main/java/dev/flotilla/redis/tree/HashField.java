package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;

/**
 * A field of a hash.
 *
 * @param expiresAtMillis 0 = never
 */
public record HashField(ByteString name, ByteString value, long expiresAtMillis) {
  /** Redis's latest deadline for a field, in the year 4199. */
  public static final long MAX_EXPIRES_AT_MILLIS = (1L << 46) - 1;

  public HashField(ByteString name, ByteString value) {
    this(name, value, 0);
  }
}
