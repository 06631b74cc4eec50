package dev.flotilla.redis.rdb;

import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import java.nio.channels.SeekableByteChannel;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the elements of one value, and then writes it in the plainest form that can hold it.
 * Methods may throw {@link UncheckedIOException}.
 */
public final class RdbValueWriter implements AutoCloseable {
  private final KeyType type;
  private final RdbSpool elements;
  private final @Nullable RdbStreamWriter stream;
  private final @Nullable Supplier<SeekableByteChannel> files;
  private @Nullable RdbDeadlineWriter deadlines;
  private long count;

  /**
   * @param files opens an empty file for what is too large for memory; null = nothing is
   */
  public RdbValueWriter(
      KeyType type, RdbLimits limits, @Nullable Supplier<SeekableByteChannel> files) {
    this.type = type;
    this.files = files;
    this.elements = new RdbSpool(files);
    this.stream = type.hasHeader() ? new RdbStreamWriter(elements, limits, files) : null;
  }

  /** A stream's groups follow its entries, each with all that is its own. */
  public void add(Element element) {
    RdbOutput out = elements.out;
    count++;
    switch (element) {
      case Element.Value value -> out.string(value.value());
      case Element.Field field when field.expiresAtMillis() != 0 -> {
        deadlines = deadlines == null ? new RdbDeadlineWriter(files) : deadlines;
        deadlines.add(field);
      }
      case Element.Field field -> out.string(field.name()).string(field.value());
      case Element.Scored scored ->
          out.string(scored.member())
              .littleEndian(Double.doubleToLongBits(scored.score()), Double.BYTES);
      case Element.Entry entry -> Objects.requireNonNull(stream).add(entry);
      case Element.OfGroup ofGroup -> Objects.requireNonNull(stream).add(ofGroup);
    }
  }

  /** How many elements were added. */
  public long count() {
    return count;
  }

  /** Why it cannot be written; null if it can. */
  public @Nullable String problem() {
    return stream == null ? null : stream.problem();
  }

  /** Once it is written: whether the newest servers refuse it, although Redis 7.0 loads it. */
  public boolean hasDisputedSize() {
    return stream != null && stream.hasDisputedSize();
  }

  /**
   * Whether the value is a hash with expiring fields, which Redis and Valkey encode differently.
   */
  public boolean hasDeadlines() {
    return deadlines != null;
  }

  int code(RdbDialect dialect) {
    if (deadlines != null) {
      return dialect == RdbDialect.REDIS ? RdbCodes.HASH_WITH_EXPIRY : RdbCodes.HASH_WITH_DEADLINES;
    }
    return switch (type) {
      case STRING -> RdbCodes.STRING;
      case LIST -> RdbCodes.LIST;
      case SET -> RdbCodes.SET;
      case HASH -> RdbCodes.HASH;
      case ZSET -> RdbCodes.ZSET;
      case STREAM -> RdbCodes.STREAM_WITH_COUNTS;
      case UNKNOWN -> throw new IllegalStateException("nothing reads such a key");
    };
  }

  /** Writes what follows the code, and in a file the key. */
  void writeTo(RdbOutput out, @Nullable CollectionHeader header, RdbDialect dialect) {
    if (deadlines != null) {
      deadlines.writeTo(out, elements, count, dialect);
    } else if (stream != null) {
      stream.writeTo(out, (StreamHeader) Objects.requireNonNull(header));
    } else {
      elements.copyTo(type == KeyType.STRING ? out : out.number(count));
    }
  }

  @Override
  public void close() {
    elements.close();
    if (deadlines != null) {
      deadlines.close();
    }
    if (stream != null) {
      stream.close();
    }
  }
}
