package dev.flotilla.transfer.jsonl;

import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import dev.flotilla.transfer.SourceKey;
import java.util.HashMap;
import java.util.Map;

/**
 * The keys that an input has more than once, with their last lines. An import that keeps existing
 * keys must skip the earlier lines, because it would otherwise keep what it has just written.
 *
 * <p>A Bloom filter finds the candidates, so that most names need not be stored. A false positive
 * is harmless. A repeated key that is beyond the memory limit is kept and reported.
 */
public final class RepeatedKeys {
  private static final int ENTRY_OVERHEAD_BYTES = 128;

  private final long[] seen;
  private final Map<ByteString, Integer> lastLines = new HashMap<>();
  private long bytesLeft = Runtime.getRuntime().maxMemory() / 4;

  RepeatedKeys(long inputBytes) {
    seen = new long[Math.clamp(inputBytes / 64, 1 << 10, 1 << 21)];
  }

  void add(SourceKey key) {
    long hash = Hashing.komihash5_0().hashBytesToLong(key.name().toByteArray());
    int word = (int) ((hash >>> 32) % seen.length);
    // A shift uses only the lowest six bits of its distance.
    long bits = (1L << hash) | (1L << (hash >> 6)) | (1L << (hash >> 12)) | (1L << (hash >> 18));
    if ((seen[word] & bits) == bits
        && (bytesLeft > 0 || lastLines.containsKey(key.name()))
        && lastLines.put(key.name(), key.line()) == null) {
      bytesLeft -= key.name().size() + ENTRY_OVERHEAD_BYTES;
    }
    seen[word] |= bits;
  }

  boolean isSuperseded(SourceKey key) {
    return !lastLines.isEmpty() && lastLines.getOrDefault(key.name(), 0) > key.line();
  }
}
