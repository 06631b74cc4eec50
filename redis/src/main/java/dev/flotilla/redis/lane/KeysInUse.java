package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Tracks which keys have Redis commands in flight, in a fixed array of counters indexed by key
 * hash, so that a SET of a free key may bypass the lanes. Any event loop can check a key without a
 * lock. A hash collision makes a free key appear busy, which affects only performance.
 */
final class KeysInUse {
  private static final int HASH_BITS = 14;

  private final AtomicIntegerArray useCounts = new AtomicIntegerArray(1 << HASH_BITS);

  boolean acquireIfFree(ByteString key) {
    return useCounts.compareAndSet(index(key), 0, 1);
  }

  void acquire(ByteString key) {
    useCounts.incrementAndGet(index(key));
  }

  void release(ByteString key) {
    useCounts.decrementAndGet(index(key));
  }

  private static int index(ByteString key) {
    return (key.hashCode() * 0x9E3779B9) >>> (Integer.SIZE - HASH_BITS);
  }
}
