package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.StreamGroups;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandError;
import java.nio.ByteBuffer;

/**
 * The metadata of a stream, stored as five big-endian 64-bit integers.
 *
 * @param lastId the last generated ID; new entries must have a greater ID, even if that entry has
 *     been deleted
 * @param entriesAdded the number of entries ever added to the stream
 * @param maxDeletedId the greatest ID that XDEL has removed
 */
public record StreamHeader(Id lastId, long entriesAdded, Id maxDeletedId)
    implements CollectionHeader {
  private static final int BYTES = 5 * Long.BYTES;

  /**
   * Decodes a header, which is empty for a new stream. Throws a {@link CommandError} if the length
   * is unexpected, because rewriting the header would lose any additional bytes.
   */
  public static StreamHeader decode(ByteString stored) {
    if (stored.isEmpty()) {
      return new StreamHeader(Id.MIN, 0, Id.MIN);
    }
    if (stored.size() != BYTES) {
      throw CommandError.unreadableData();
    }
    ByteBuffer in = stored.asReadOnlyByteBuffer();
    return new StreamHeader(
        new Id(in.getLong(), in.getLong()), in.getLong(), new Id(in.getLong(), in.getLong()));
  }

  /**
   * Returns how many of the entries ever added have an ID up to {@code id}, or {@link
   * StreamGroups#UNKNOWN}. As in Redis, this can be determined only at either end of the stream.
   * {@code firstId} is that of the first entry that is still in the stream.
   */
  public long entriesUpTo(Id id, long length, Id firstId) {
    int comparedToLast = id.compareTo(lastId);
    if (entriesAdded == 0 || (comparedToLast <= 0 && length == 0)) {
      return entriesAdded;
    }
    if (!id.equals(Id.MIN) && id.compareTo(maxDeletedId) < 0) {
      return StreamGroups.UNKNOWN;
    }
    if (comparedToLast == 0) {
      return entriesAdded;
    }
    boolean hasGaps = !maxDeletedId.equals(Id.MIN) && maxDeletedId.compareTo(firstId) >= 0;
    if (comparedToLast > 0 || hasGaps || id.compareTo(firstId) > 0) {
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
