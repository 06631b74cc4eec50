package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.KeyHash;
import java.util.concurrent.TimeUnit;

/** Detects keys that are written in quick succession. A hash collision makes it forget a key. */
public final class RecentKeys {
  private static final int CAPACITY = 1 << 12;

  private final long maxGapNanos;
  private final long[] hashes = new long[CAPACITY];
  private final long[] lastNanos = new long[CAPACITY];
  private final byte[] repeats = new byte[CAPACITY];

  public RecentKeys(long maxGapMillis) {
    this.maxGapNanos = TimeUnit.MILLISECONDS.toNanos(maxGapMillis);
  }

  /** Records a write, and returns how many came before it without a longer gap. */
  public int recordWrite(ByteString key, long nowNanos) {
    long hash = KeyHash.of(key);
    int index = (int) (hash & (CAPACITY - 1));
    boolean isRepeat = hashes[index] == hash && nowNanos - lastNanos[index] < maxGapNanos;
    hashes[index] = hash;
    lastNanos[index] = nowNanos;
    repeats[index] = (byte) (isRepeat ? Math.min(repeats[index] + 1, Byte.MAX_VALUE) : 0);
    return repeats[index];
  }
}
