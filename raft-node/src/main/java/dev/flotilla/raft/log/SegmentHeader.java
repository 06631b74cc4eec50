package dev.flotilla.raft.log;

import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Encodes and checks the first sector of a write-ahead log segment, which holds the segment's
 * sequence number and its owner's {@link LogIdentity}.
 */
final class SegmentHeader {
  private SegmentHeader() {}

  static ByteBuffer encode(LogIdentity identity, long sequence) {
    ByteBuffer header =
        ByteBuffer.allocate(LogFormat.SEGMENT_HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    header.putInt(0, LogFormat.SEGMENT_MAGIC);
    header.putInt(8, LogFormat.VERSION);
    header.putInt(12, identity.node());
    header.putLong(16, identity.incarnation());
    header.putLong(24, sequence);
    header.putInt(4, checksum(header));
    return header;
  }

  /**
   * Checks that the header matches the file's name and the log's owner. The header is durable
   * before the file gets its name, so anything else is damage or a file that does not belong here.
   */
  static void check(DiskFile file, String path, LogIdentity identity, long sequence)
      throws IOException {
    ByteBuffer header =
        ByteBuffer.allocate(LogFormat.SEGMENT_HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    file.read(0, header);
    if (header.hasRemaining()
        || header.getInt(0) != LogFormat.SEGMENT_MAGIC
        || header.getInt(4) != checksum(header)) {
      throw LogDamagedException.at(path, 0, "the segment's header is not valid");
    }
    int version = header.getInt(8);
    if (version != LogFormat.VERSION && version != LogFormat.VERSION_IN_FORMAT_2) {
      throw new ForeignLogException(
          path + " has format version " + version + ", this is " + LogFormat.VERSION);
    }
    LogIdentity found = new LogIdentity(header.getInt(12), header.getLong(16));
    if (!found.equals(identity)) {
      throw new ForeignLogException(
          path + " was written by " + describe(found) + ", this is " + describe(identity));
    }
    if (header.getLong(24) != sequence) {
      throw LogDamagedException.at(
          path, 24, "the file holds segment " + header.getLong(24) + " of this log");
    }
  }

  private static int checksum(ByteBuffer header) {
    return DiskFiles.crc32c(header.slice(8, LogFormat.SEGMENT_HEADER_CHECKED_BYTES - 8));
  }

  private static String describe(LogIdentity identity) {
    return "node "
        + identity.node()
        + " in incarnation "
        + Long.toUnsignedString(identity.incarnation(), 16);
  }
}
