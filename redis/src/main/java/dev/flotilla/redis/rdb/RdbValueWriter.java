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
 * Collects the elements of one value, and then writes the value in the simplest RDB encoding that
 * can represent it. Methods may throw {@link UncheckedIOException}.
 */
public final class RdbValueWriter implements AutoCloseable {
  private final KeyType type;
  private final RdbDialect dialect;
  private final RdbSpool elements;
  private final @Nullable RdbStreamWriter stream;
  private final @Nullable Supplier<SeekableByteChannel> tempFiles;
  private @Nullable RdbExpiringHashWriter expiringFields;
  private long count;

  /**
   * Creates a writer for one value. {@code tempFiles} opens an empty temporary file for data that
   * is too large for memory, or is null to keep everything in memory.
   */
  public RdbValueWriter(
      KeyType type,
      RdbDialect dialect,
      RdbLimits limits,
      @Nullable Supplier<SeekableByteChannel> tempFiles) {
    this(type, dialect, dialect != RdbDialect.REDIS_7, limits, tempFiles);
  }

  private RdbValueWriter(
      KeyType type,
      RdbDialect dialect,
      boolean keepsActiveTimes,
      RdbLimits limits,
      @Nullable Supplier<SeekableByteChannel> tempFiles) {
    this.type = type;
    this.dialect = dialect;
    this.tempFiles = tempFiles;
    this.elements = new RdbSpool(tempFiles);
    this.stream =
        type.hasHeader()
            ? new RdbStreamWriter(elements, dialect, keepsActiveTimes, limits, tempFiles)
            : null;
  }

  /** Returns a writer for DUMP, which omits consumers' active times so that Redis 7.0 reads it. */
  static RdbValueWriter forDump(KeyType type, RdbLimits limits) {
    return new RdbValueWriter(type, RdbDialect.REDIS, /* keepsActiveTimes= */ false, limits, null);
  }

  /**
   * Adds an element. A stream's entries must come first, and each consumer group must be followed
   * directly by its consumers and pending entries.
   */
  public void add(Element element) {
    RdbOutput out = elements.out;
    count++;
    switch (element) {
      case Element.Value value -> out.string(value.value());
      case Element.Field field when field.expiresAtMillis() != 0 -> {
        expiringFields =
            expiringFields == null ? new RdbExpiringHashWriter(tempFiles) : expiringFields;
        expiringFields.add(field);
      }
      case Element.Field field -> out.string(field.name()).string(field.value());
      case Element.Scored scored ->
          out.string(scored.member())
              .littleEndian(Double.doubleToLongBits(scored.score()), Double.BYTES);
      case Element.Entry entry -> Objects.requireNonNull(stream).add(entry);
      case Element.GroupElement groupElement -> Objects.requireNonNull(stream).add(groupElement);
    }
  }

  /** Returns the number of elements added. */
  public long count() {
    return count;
  }

  /** Returns the reason why the value cannot be written, or null if it can. */
  public @Nullable String rejectionReason() {
    if (expiringFields != null && dialect == RdbDialect.REDIS_7) {
      return "it has fields that expire, which Redis 7.0 cannot load";
    }
    return stream == null ? null : stream.rejectionReason();
  }

  /** Returns, once the value is written, whether it has a size that Redis 7.0 encodes otherwise. */
  public boolean hasAmbiguousSize() {
    return stream != null && stream.dependsOnDialect();
  }

  /** Returns whether the value is a hash with expiring fields, whose encoding has dialects. */
  public boolean hasExpiringFields() {
    return expiringFields != null;
  }

  int typeCode() {
    if (expiringFields != null) {
      return dialect == RdbDialect.REDIS ? RdbCodes.HASH_METADATA : RdbCodes.HASH_2;
    }
    return switch (type) {
      case STRING, LARGE_STRING -> RdbCodes.STRING;
      case LIST -> RdbCodes.LIST;
      case SET -> RdbCodes.SET;
      case HASH -> RdbCodes.HASH;
      case ZSET -> RdbCodes.ZSET_2;
      case STREAM -> Objects.requireNonNull(stream).typeCode();
      case UNKNOWN -> throw new IllegalStateException("nothing reads such a key");
    };
  }

  /** Writes the value. The caller must have written the type code and, in a file, the key. */
  void writeTo(RdbOutput out, @Nullable CollectionHeader header) {
    if (expiringFields != null) {
      expiringFields.writeTo(out, elements, count, dialect);
    } else if (stream != null) {
      stream.writeTo(out, (StreamHeader) Objects.requireNonNull(header));
    } else {
      elements.copyTo(type == KeyType.STRING ? out : out.number(count));
    }
  }

  @Override
  public void close() {
    elements.close();
    if (expiringFields != null) {
      expiringFields.close();
    }
    if (stream != null) {
      stream.close();
    }
  }
}
