package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Counts the users of keys in a fixed table of hashes, so that any event loop can tell without a
 * lock whether a key is free. A collision makes a free key look busy, which only costs speed.
 */
final class KeysInUse {
  private static final int HASH_BITS = 14;

  private final AtomicIntegerArray users = new AtomicIntegerArray(1 << HASH_BITS);

  boolean acquireIfFree(ByteString key) {
    return users.compareAndSet(index(key), 0, 1);
  }

  void acquire(ByteString key) {
    users.incrementAndGet(index(key));
  }

  void release(ByteString key) {
    users.decrementAndGet(index(key));
  }

  private static int index(ByteString key) {
    return (key.hashCode() * 0x9E3779B9) >>> (Integer.SIZE - HASH_BITS);
  }
}
