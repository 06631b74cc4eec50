package dev.flotilla.common.slot;

import com.google.protobuf.ByteString;

/**
 * The 64-bit hash that identifies a key when nodes invalidate the balancers' read caches, and when
 * balancers report accessed keys. Both sides must agree on it, so it must never change.
 */
public final class KeyHash {
  private static final long FNV_OFFSET = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private KeyHash() {}

  public static long of(ByteString key) {
    return of(key.toByteArray(), key.size());
  }

  /**
   * Hashes the first {@code size} bytes with 64-bit FNV-1a, followed by MurmurHash3's finalizer so
   * that any bits of the result can select a bucket.
   */
  public static long of(byte[] key, int size) {
    long hash = FNV_OFFSET;
    for (int i = 0; i < size; i++) {
      hash = (hash ^ (key[i] & 0xff)) * FNV_PRIME;
    }
    hash = (hash ^ (hash >>> 33)) * 0xff51afd7ed558ccdL;
    hash = (hash ^ (hash >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return hash ^ (hash >>> 33);
  }
}
