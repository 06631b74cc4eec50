package dev.flotilla.kv.engine;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A byte array as a map key. {@code ByteBuffer} is not used because it hashes byte by byte, and
 * every read and write does a lookup. The order keeps a map fast even if users' keys collide.
 */
public record HashedKey(byte[] array) implements Comparable<HashedKey> {
  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof HashedKey key && Arrays.equals(array, key.array);
  }

  @Override
  public int hashCode() {
    return XXH3.hashBytesToInt(array);
  }

  @Override
  public int compareTo(HashedKey other) {
    return Arrays.compareUnsigned(array, other.array);
  }
}
