package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.HashField;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.KeyType;
import java.util.List;

/**
 * An element of a Redis collection of any type, independent of its stored format. Exports and
 * imports transfer elements in chunks of bounded size.
 */
public sealed interface Element {
  int MAX_CHUNK_ELEMENTS = 1_000;

  /** The maximum size of a chunk, unless the chunk consists of a single larger element. */
  int MAX_CHUNK_BYTES = 1 << 20;

  long bytes();

  /** Returns the size of the element's field or member, which is never in overflow pages. */
  static int nameBytes(KeyType type, Element element) {
    return switch (element) {
      case Field field -> field.name().size();
      case Scored scored -> scored.member().size();
      case Value member when type.isHashOrdered() -> member.value().size();
      default -> 0;
    };
  }

  /** Returns how many elements from the start of the list fit into one chunk. */
  static int firstChunkSize(List<Element> elements) {
    long bytes = 0;
    int count = 0;
    while (count < Math.min(elements.size(), MAX_CHUNK_ELEMENTS)) {
      bytes += elements.get(count).bytes();
      if (count > 0 && bytes > MAX_CHUNK_BYTES) {
        break;
      }
      count++;
    }
    return count;
  }

  /** An element of a list, a member of a set, or the value of a string. */
  record Value(ByteString value) implements Element {
    @Override
    public long bytes() {
      return value.size();
    }
  }

  /**
   * A field of a hash or of a stream entry. Its expiry time is 0 if it does not expire. Valkey
   * allows later times than Redis, and those are clamped to Redis's maximum.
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

  record Scored(ByteString member, double score) implements Element {
    @Override
    public long bytes() {
      return member.size();
    }
  }

  record Entry(Id id, List<Field> fields) implements Element {
    @Override
    public long bytes() {
      // The fixed overhead ensures that empty fields count too.
      return fields.stream().mapToLong(field -> field.bytes() + Long.BYTES).sum();
    }
  }

  /**
   * An element that belongs to a stream's consumer group. Such elements follow the stream's
   * entries, and a group precedes its consumers and pending entries.
   */
  sealed interface GroupElement extends Element {
    ByteString group();
  }

  /** A consumer group and its position in the stream. {@code entriesRead} is -1 if unknown. */
  record Group(ByteString group, Id lastId, long entriesRead) implements GroupElement {
    @Override
    public long bytes() {
      return group.size();
    }
  }

  /**
   * A consumer of a group, with the times of its last attempt to read or claim entries (seen) and
   * of its last successful one (active, or -1 if there was none).
   */
  record Consumer(ByteString group, ByteString name, long seenAtMillis, long activeAtMillis)
      implements GroupElement {
    @Override
    public long bytes() {
      return (long) group.size() + name.size();
    }
  }

  /** An entry that was delivered but not acknowledged, and may since have been deleted. */
  record Pending(
      ByteString group, Id id, ByteString consumer, long deliveredAtMillis, long deliveries)
      implements GroupElement {
    @Override
    public long bytes() {
      return (long) group.size() + consumer.size();
    }
  }

  /** Moves the deadlines of hash fields to a clock that is ahead, or behind if it is negative. */
  static List<Element> withFieldsPostponed(List<? extends Element> elements, long millis) {
    if (millis == 0) {
      return List.copyOf(elements);
    }
    return elements.stream()
        .<Element>map(element ->
            element instanceof Field field && field.expiresAtMillis() != 0
                ? field.withExpiry(
                    Math.clamp(
                        field.expiresAtMillis() + millis, 1, HashField.MAX_EXPIRES_AT_MILLIS))
                : element)
        .toList();
  }
}
