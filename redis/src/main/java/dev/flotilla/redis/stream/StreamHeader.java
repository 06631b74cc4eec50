package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.TreeStream.Id;
import java.nio.ByteBuffer;

/**
 * What a stream remembers beyond its entries. It is stored as five big-endian numbers of 64 bits.
 *
 * @param lastId new entries lie above it, even if its entry is gone
 * @param entriesAdded in the stream's life
 * @param maxDeletedId the highest that XDEL has removed
 */
public record StreamHeader(Id lastId, long entriesAdded, Id maxDeletedId) {
  private static final int BYTES = 5 * Long.BYTES;

  /**
   * @param stored empty for a new stream
   */
  public static StreamHeader decode(ByteString stored) {
    if (stored.isEmpty()) {
      return new StreamHeader(Id.MIN, 0, Id.MIN);
    }
    ByteBuffer in = stored.asReadOnlyByteBuffer();
    return new StreamHeader(
        new Id(in.getLong(), in.getLong()), in.getLong(), new Id(in.getLong(), in.getLong()));
  }

  public ByteString encode() {
    return ByteString.copyFrom(
        ByteBuffer.allocate(BYTES)
            .putLong(lastId.millis())
            .putLong(lastId.sequence())
            .putLong(entriesAdded)
            .putLong(maxDeletedId.millis())
            .putLong(maxDeletedId.sequence())
            .array());
  }
}
