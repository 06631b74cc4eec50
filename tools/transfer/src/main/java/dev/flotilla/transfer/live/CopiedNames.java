package dev.flotilla.transfer.live;

import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;

/**
 * A memory-bounded set of hashes of the key names that a live migration has seen on its source. If
 * only the target has a key, the set tells whether the key was created there, or was copied and its
 * deletion may have been missed. Names beyond the memory limit are not recorded.
 */
final class CopiedNames {
  /** A hash table with linear probing, in which 0 marks an empty bucket. */
  private long[] table = new long[0];

  private int size;

  void allocate(long maxBytes) {
    table = new long[Math.clamp(maxBytes / Long.BYTES, 1, 1 << 30)];
  }

  void add(int database, ByteString name) {
    if (isComplete()) {
      long hash = hash(database, name);
      int index = indexOf(hash);
      size += table[index] == 0 ? 1 : 0;
      table[index] = hash;
    }
  }

  boolean contains(int database, ByteString name) {
    return size > 0 && table[indexOf(hash(database, name))] != 0;
  }

  /** Returns whether the set still has capacity, and so contains every name added. */
  boolean isComplete() {
    return size < table.length / 4 * 3;
  }

  private int indexOf(long hash) {
    int index = Math.floorMod(hash >> 1, table.length);
    while (table[index] != 0 && table[index] != hash) {
      index = (index + 1) % table.length;
    }
    return index;
  }

  private static long hash(int database, ByteString name) {
    return Hashing.komihash5_0()
            .hashStream()
            .putInt(database)
            .putBytes(name.toByteArray())
            .getAsLong()
        | 1;
  }
}
