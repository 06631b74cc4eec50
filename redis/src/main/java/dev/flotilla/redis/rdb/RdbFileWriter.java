package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.CollectionHeader;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes an RDB file in a given {@link RdbDialect}. Only {@link #finish} writes the EOF marker, so
 * Redis rejects an incomplete file. Methods may throw {@link UncheckedIOException}.
 */
public final class RdbFileWriter {
  private static final int BUFFER_BYTES = 128 << 10;

  private final RdbOutput out;
  private long checksum;
  private int database = -1;

  public RdbFileWriter(OutputStream file) {
    this(file, RdbDialect.REDIS);
  }

  public RdbFileWriter(OutputStream file, RdbDialect dialect) {
    OutputStream checksummed =
        new FilterOutputStream(file) {
          @Override
          public void write(byte[] bytes, int from, int count) throws IOException {
            checksum = Crc64.update(checksum, bytes, from, from + count);
            file.write(bytes, from, count);
          }
        };
    out = new RdbOutput(checksummed, BUFFER_BYTES);
    // Hashes with expiring fields belong to a later RDB version, but it is not yet known whether
    // the file will have any. That is safe: Redis loads every type that it knows regardless of the
    // version, and rejects a file with an unknown type.
    out.bytes(
        ByteString.copyFromUtf8(
            dialect != RdbDialect.VALKEY
                ? "REDIS00" + RdbPayload.VERSION
                : "VALKEY0" + RdbPayload.FIRST_VALKEY_VERSION));
  }

  public void writeLibrary(ByteString source) {
    out.u8(RdbPayload.OPCODE_FUNCTION2).string(source);
  }

  /**
   * Writes a key and its value. The expiration time is 0 if the key does not expire, and the header
   * is null except for a stream.
   */
  public void writeKey(
      int database,
      ByteString name,
      long expiresAtMillis,
      RdbValueWriter value,
      @Nullable CollectionHeader header) {
    if (database != this.database) {
      this.database = database;
      out.u8(RdbCodes.SELECTDB).number(database);
    }
    if (expiresAtMillis != 0) {
      out.u8(RdbCodes.EXPIRETIME_MS).littleEndian(expiresAtMillis, Long.BYTES);
    }
    value.writeTo(out.u8(value.typeCode()).string(name), header);
  }

  public void finish() {
    out.u8(RdbCodes.EOF).flush();
    out.littleEndian(checksum, Long.BYTES).flush();
  }
}
