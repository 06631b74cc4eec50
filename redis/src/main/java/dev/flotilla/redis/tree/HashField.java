package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;

/** A field of a Redis hash, whose expiration time is 0 if it does not expire. */
public record HashField(ByteString name, ByteString value, long expiresAtMillis) {
  /** The latest expiration time that Redis allows for a field, in the year 4199. */
  public static final long MAX_EXPIRES_AT_MILLIS = (1L << 46) - 1;

  public HashField(ByteString name, ByteString value) {
    this(name, value, 0);
  }
}
