package dev.flotilla.transfer.live;

import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import dev.flotilla.transfer.resp.RedisEndpoint;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Remembers hashes of the names that a copy has seen at its source, which tells their keys from the
 * target's own. An import deletes such a key without {@code --prune} if the notification of its
 * deletion was lost. Names beyond the memory limit are not remembered, so their copies stay.
 */
final class CopiedNames {
  /** A flush may be an accident, after which the target has the only copy. */
  private static final Pattern FLUSHES =
      Pattern.compile("(?i).*flush(db|all|slot)|sflush|swapdb|debug|cluster\\|reset");

  private final RedisEndpoint source;
  private CommandCounters atStart = new CommandCounters(Map.of());

  /** A hash table with linear probing, in which 0 marks a free place. */
  private long[] table = new long[0];

  private int size;

  CopiedNames(RedisEndpoint source) {
    this.source = source;
  }

  void start(long maxBytes) {
    atStart = CommandCounters.of(source);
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

  /**
   * Returns those of the keys that the source lacks which it once had, unless it may have been
   * flushed.
   */
  List<ByteString> deletedAtSource(int database, List<ByteString> absent) {
    List<ByteString> known = absent.stream().filter(name -> contains(database, name)).toList();
    if (known.isEmpty()) {
      return known;
    }
    CommandCounters now = CommandCounters.of(source);
    // A promoted replica has counted the flushes that it has replicated since its own start.
    CommandCounters before = source.failovers() == 0 ? atStart : new CommandCounters(Map.of());
    return now.calls().isEmpty() || now.ranSince(before, FLUSHES).isPresent() ? List.of() : known;
  }

  boolean contains(int database, ByteString name) {
    return size > 0 && table[indexOf(hash(database, name))] != 0;
  }

  /** Returns whether every name so far is remembered. */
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
