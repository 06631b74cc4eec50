package dev.flotilla.redis.rdb;

import dev.flotilla.redis.dump.Element;
import java.nio.channels.SeekableByteChannel;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Collects the expiring fields of a hash, and writes it with an expiration time per field. */
final class RdbExpiringHashWriter implements AutoCloseable {
  private static final int NO_SIZE_LIMIT = Integer.MAX_VALUE - 1;

  /** Buffers the encoded fields, in a temporary file if they are large. */
  private final RdbSpool fields;

  private long earliestMillis = Long.MAX_VALUE;

  RdbExpiringHashWriter(@Nullable Supplier<SeekableByteChannel> tempFiles) {
    fields = new RdbSpool(tempFiles);
  }

  void add(Element.Field field) {
    earliestMillis = Math.min(earliestMillis, field.expiresAtMillis());
    fields.out.number(field.expiresAtMillis()).string(field.name()).string(field.value());
  }

  /**
   * Writes the whole hash of {@code count} fields. Those that do not expire ({@code persistent})
   * must be re-encoded as well.
   */
  void writeTo(RdbOutput out, RdbSpool persistent, long count, RdbDialect dialect) {
    if (dialect == RdbDialect.REDIS) {
      out.littleEndian(earliestMillis, Long.BYTES);
    }
    out.number(count);
    for (RdbInput in = fields.read(); !in.isAtEnd(); ) {
      copyField(in.number(), in, out, dialect);
    }
    for (RdbInput in = persistent.read(); !in.isAtEnd(); ) {
      copyField(0, in, out, dialect);
    }
  }

  private void copyField(long expiresAtMillis, RdbInput in, RdbOutput out, RdbDialect dialect) {
    if (dialect == RdbDialect.REDIS) {
      out.number(expiresAtMillis == 0 ? 0 : expiresAtMillis - earliestMillis + 1);
    }
    out.string(in.string(NO_SIZE_LIMIT)).string(in.string(NO_SIZE_LIMIT));
    if (dialect == RdbDialect.VALKEY) {
      out.littleEndian(expiresAtMillis == 0 ? -1 : expiresAtMillis, Long.BYTES);
    }
  }

  @Override
  public void close() {
    fields.close();
  }
}
