package dev.flotilla.transfer.resp;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.view.KeyType;
import java.util.Arrays;

/**
 * A compact set of 64-bit hashes of a Redis collection's elements, stored as a sorted array. All
 * hashes must be added and then sorted before any lookup.
 */
public final class ElementHashes {
  private static final Hasher64 HASHER = Hashing.komihash5_0();
  private static final ByteString HYPERLOGLOG = ByteString.copyFromUtf8("HYLL");
  private static final int PIECE_BYTES = 64 << 10;
  private static final int CACHED_COUNT_START = 8;
  private static final int CACHED_COUNT_END = 16;

  private final int maxSize;
  private long[] hashes = new long[16];
  private int size;
  private boolean hasOverflowed;

  ElementHashes(int maxSize) {
    this.maxSize = maxSize;
  }

  /**
   * Hashes the properties of an element that a copy preserves, which excludes the timestamps in
   * consumer groups. The {@code position} is its index if its order matters, or otherwise 0.
   */
  public static long hash(KeyType type, Element element, long position) {
    HashStream64 hash = HASHER.hashStream().putLong(position);
    switch (element) {
      case Element.Value(ByteString value) ->
          put(hash, type == KeyType.STRING ? withoutCachedCount(value) : value);
      case Element.Field(ByteString name, ByteString value, long expiresAtMillis) ->
          put(hash.putLong(expiresAtMillis), name, value);
      // Adding 0.0 normalizes -0, which some Redis encodings store as 0.
      case Element.Scored(ByteString member, double score) ->
          put(hash.putDouble(score + 0.0), member);
      case Element.Entry entry -> {
        put(hash, 'e', entry.id());
        entry.fields().forEach(field -> put(hash, field.name(), field.value()));
      }
      case Element.Group group -> {
        put(hash, 'g', group.lastId());
        put(hash.putLong(group.entriesRead()), group.group());
      }
      case Element.Consumer consumer -> put(hash.putChar('c'), consumer.group(), consumer.name());
      case Element.Pending pending -> {
        put(hash, 'p', pending.id());
        put(hash.putLong(pending.deliveries()), pending.group(), pending.consumer());
      }
    }
    return hash.getAsLong();
  }

  /** Removes a HyperLogLog's cached cardinality, which PFCOUNT updates without a notification. */
  private static ByteString withoutCachedCount(ByteString string) {
    return string.size() > CACHED_COUNT_END
            && string.byteAt(0) == 'H'
            && string.startsWith(HYPERLOGLOG)
        ? string.substring(0, CACHED_COUNT_START).concat(string.substring(CACHED_COUNT_END))
        : string;
  }

  private static void put(HashStream64 hash, ByteString... strings) {
    for (ByteString string : strings) {
      // A copy of a whole large value might not fit the heap.
      for (int at = 0; at < string.size(); at += PIECE_BYTES) {
        hash.putBytes(
            string.substring(at, Math.min(string.size(), at + PIECE_BYTES)).toByteArray());
      }
      hash.putInt(string.size());
    }
  }

  private static void put(HashStream64 hash, char kind, TreeStream.Id id) {
    hash.putChar(kind).putLong(id.millis()).putLong(id.sequence());
  }

  void add(long hash) {
    if (size == maxSize) {
      hasOverflowed = true;
      return;
    }
    if (size == hashes.length) {
      hashes = Arrays.copyOf(hashes, Math.min(maxSize, 2 * size));
    }
    hashes[size++] = hash;
  }

  /** Sorts the hashes and removes duplicates. Returns false if the set has overflowed. */
  boolean sortAndDeduplicate() {
    Arrays.sort(hashes, 0, size);
    int distinct = 0;
    for (int i = 0; i < size; i++) {
      if (distinct == 0 || hashes[i] != hashes[distinct - 1]) {
        hashes[distinct++] = hashes[i];
      }
    }
    size = distinct;
    return !hasOverflowed;
  }

  /** Returns the index of a hash, or a negative number if it is absent. */
  int indexOf(long hash) {
    return Arrays.binarySearch(hashes, 0, size, hash);
  }

  /** Returns the hashes, in insertion order unless they were sorted, or none after an overflow. */
  long[] toArray() {
    return Arrays.copyOf(hashes, hasOverflowed ? 0 : size);
  }

  int size() {
    return size;
  }

  boolean hasSameHashes(ElementHashes other) {
    return Arrays.equals(hashes, 0, size, other.hashes, 0, other.size);
  }
}
