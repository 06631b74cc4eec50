package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.HashField;
import dev.flotilla.redis.tree.TreeStream.Id;
import java.util.List;

/** An element of a collection of any type. */
public sealed interface Element {
  /** A piece has at most this many elements. */
  int MAX_IN_PIECE = 1_000;

  /** A piece ends before the element that would make it larger, unless that is its first. */
  int MAX_PIECE_BYTES = 1 << 20;

  long bytes();

  /** How many of the first elements make a piece. */
  static int firstPiece(List<Element> elements) {
    long bytes = 0;
    int count = 0;
    while (count < Math.min(elements.size(), MAX_IN_PIECE)) {
      bytes += elements.get(count).bytes();
      if (count > 0 && bytes > MAX_PIECE_BYTES) {
        break;
      }
      count++;
    }
    return count;
  }

  /** Of a list or a set. */
  record Value(ByteString value) implements Element {
    @Override
    public long bytes() {
      return value.size();
    }
  }

  /**
   * A field of a hash, or of a stream's entry.
   *
   * @param expiresAtMillis 0 = never. Valkey allows later deadlines than Redis, and those become
   *     Redis's latest
   */
  record Field(ByteString name, ByteString value, long expiresAtMillis) implements Element {
    public Field {
      expiresAtMillis = Math.clamp(expiresAtMillis, 0, HashField.MAX_EXPIRES_AT_MILLIS);
    }

    public Field(ByteString name, ByteString value) {
      this(name, value, 0);
    }

    public Field withExpiry(long atMillis) {
      return new Field(name, value, atMillis);
    }

    public boolean hasExpired(long nowMillis) {
      return expiresAtMillis != 0 && expiresAtMillis <= nowMillis;
    }

    @Override
    public long bytes() {
      return (long) name.size() + value.size();
    }
  }

  /** Of a sorted set. */
  record Scored(ByteString member, double score) implements Element {
    @Override
    public long bytes() {
      return member.size();
    }
  }

  /** Of a stream. */
  record Entry(Id id, List<Field> fields) implements Element {
    @Override
    public long bytes() {
      // Empty fields take room too.
      return fields.stream().mapToLong(field -> field.bytes() + Long.BYTES).sum();
    }
  }

  /** Of a stream's consumer group. These follow the entries, and a group precedes its own. */
  sealed interface OfGroup extends Element {
    /** The group's name. */
    ByteString group();
  }

  /**
   * @param entriesRead -1 = unknown
   */
  record Group(ByteString group, Id lastId, long entriesRead) implements OfGroup {
    @Override
    public long bytes() {
      return group.size();
    }
  }

  /**
   * @param activeAtMillis -1 = never
   */
  record Consumer(ByteString group, ByteString name, long seenAtMillis, long activeAtMillis)
      implements OfGroup {
    @Override
    public long bytes() {
      return (long) group.size() + name.size();
    }
  }

  /** An entry that a consumer has not acknowledged. The stream may no longer have it. */
  record Pending(
      ByteString group, Id id, ByteString consumer, long deliveredAtMillis, long deliveries)
      implements OfGroup {
    @Override
    public long bytes() {
      return (long) group.size() + consumer.size();
    }
  }
}
