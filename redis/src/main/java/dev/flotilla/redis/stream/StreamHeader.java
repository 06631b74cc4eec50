package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.StreamGroups;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandError;
import java.nio.ByteBuffer;

/**
 * What a stream remembers beyond its entries. It is stored as five big-endian numbers of 64 bits.
 *
 * @param lastId new entries lie above it, even if its entry is gone
 * @param entriesAdded in the stream's life
 * @param maxDeletedId the highest that XDEL has removed
 */
public record StreamHeader(Id lastId, long entriesAdded, Id maxDeletedId)
    implements CollectionHeader {
  private static final int BYTES = 5 * Long.BYTES;

  /**
   * @param stored empty for a new stream
   * @throws CommandError if it has another length, because a write would drop the further bytes
   */
  public static StreamHeader decode(ByteString stored) {
    if (stored.isEmpty()) {
      return new StreamHeader(Id.MIN, 0, Id.MIN);
    }
    if (stored.size() != BYTES) {
      throw CommandError.unreadable();
    }
    ByteBuffer in = stored.asReadOnlyByteBuffer();
    return new StreamHeader(
        new Id(in.getLong(), in.getLong()), in.getLong(), new Id(in.getLong(), in.getLong()));
  }

  /**
   * How many of the entries ever added lie up to an id. Like Redis, it knows that only at the ends.
   *
   * @param firstId of the entries that are there
   * @return {@link StreamGroups#UNKNOWN} otherwise
   */
  public long entriesUpTo(Id id, long length, Id firstId) {
    int toLast = id.compareTo(lastId);
    if (entriesAdded == 0 || (toLast <= 0 && length == 0)) {
      return entriesAdded;
    }
    if (!id.equals(Id.MIN) && id.compareTo(maxDeletedId) < 0) {
      return StreamGroups.UNKNOWN;
    }
    if (toLast == 0) {
      return entriesAdded;
    }
    boolean hasGaps = !maxDeletedId.equals(Id.MIN) && maxDeletedId.compareTo(firstId) >= 0;
    if (toLast > 0 || hasGaps || id.compareTo(firstId) > 0) {
      return StreamGroups.UNKNOWN;
    }
    return entriesAdded - length + (id.equals(firstId) ? 1 : 0);
  }

  @Override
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
