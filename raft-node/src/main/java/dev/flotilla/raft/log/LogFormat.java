package dev.flotilla.raft.log;

import dev.flotilla.raft.core.EntryKind;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The on-disk format of the write-ahead log. All numbers are little-endian. Any change needs a new
 * {@link #VERSION}.
 *
 * <pre>
 * segment   header (512 bytes), batches, zeros up to the preallocated size
 * header    0 magic u32 | 4 crc32c u32 of bytes 8..64 | 8 version u32 | 12 node u32
 *           16 incarnation u64 | 24 segment u64 | zeros
 * batch     starts at a multiple of 512, zero-padded to the next one
 *           0 magic u32 | 4 crc32c u32 of bytes 8..40+length | 8 segment u64 | 16 batch u64
 *           24 syncedBelow u64 | 32 length u32 | 36 crc32c of the batch before u32 | 40 records,
 *           none in a batch that only proves that the previous sync completed
 * record    0 crc32c u32 of bytes 4..40+length | 4 length u32 | 8 type u8 | 9 kind u8 | 10 zero u16
 *           12 group u32 | 16 term u64 | 24 index u64 | 32 timestamp u64 | 40 payload
 *           a record that sets a group's log start has the log checksum instead of a timestamp
 * </pre>
 *
 * <p>The incarnation is the random id of the node's data directory. All batches with a number below
 * {@code syncedBelow} were durable before the batch was written. A record's type is a {@link
 * RecordType}. If the record holds a Raft entry, its kind is the {@link EntryKind}. The log
 * checksum is chained over a group's entries up to the record's index.
 */
final class LogFormat {
  static final int VERSION = 3;

  /**
   * The version in the segment headers of release 0.1, whose layout is the same as that of {@link
   * #VERSION}. Data directories have a separate format number, which is 2 in that release. Segment
   * version 2 belongs to the older directory format 1.
   */
  static final int VERSION_IN_FORMAT_2 = 1;

  /**
   * Batches start at sector boundaries. So writing a batch never touches a sector with acknowledged
   * bytes, which a power failure could destroy.
   */
  static final int ALIGNMENT = 512;

  static final int SEGMENT_MAGIC = 0x53574c46; // "FLWS"
  static final int SEGMENT_HEADER_BYTES = ALIGNMENT;
  static final int SEGMENT_HEADER_CHECKED_BYTES = 64;

  static final int BATCH_MAGIC = 0x42574c46; // "FLWB"
  static final int BATCH_HEADER_BYTES = 40;

  static final int RECORD_HEADER_BYTES = 40;

  /** A larger length is treated as corruption. */
  static final int MAX_PAYLOAD_BYTES = 256 << 20;

  static final String SEGMENT_SUFFIX = ".wal";

  private static final String MARKER_SUFFIX = ".reached";

  /** Unfinished files have this suffix; recovery deletes them. */
  static final String STAGING_SUFFIX = ".tmp";

  private static final int SEQUENCE_DIGITS = 16;

  private LogFormat() {}

  static long align(long position) {
    return (position + ALIGNMENT - 1) & -ALIGNMENT;
  }

  static String segmentName(long sequence) {
    return nameOf(sequence, SEGMENT_SUFFIX);
  }

  static boolean isSegmentName(String name) {
    return isNameWith(name, SEGMENT_SUFFIX);
  }

  /** Returns the file name of a {@link SegmentMarker}. */
  static String markerName(long sequence) {
    return nameOf(sequence, MARKER_SUFFIX);
  }

  static boolean isMarkerName(String name) {
    return isNameWith(name, MARKER_SUFFIX);
  }

  /** The number is in zero-padded hexadecimal, so that names sort. */
  private static String nameOf(long sequence, String suffix) {
    return String.format(Locale.ROOT, "%0" + SEQUENCE_DIGITS + "x", sequence) + suffix;
  }

  private static boolean isNameWith(String name, String suffix) {
    return name.length() == SEQUENCE_DIGITS + suffix.length()
        && name.endsWith(suffix)
        && name.chars().limit(SEQUENCE_DIGITS).allMatch(c -> Character.digit(c, 16) >= 0);
  }

  static long sequenceOf(String name) {
    return Long.parseUnsignedLong(name.substring(0, SEQUENCE_DIGITS), 16);
  }

  /** Returns the code of an entry's kind on disk, independent of the enum's order. */
  static byte codeOf(EntryKind kind) {
    return switch (kind) {
      case COMMAND -> 1;
      case NOOP -> 2;
      case MEMBERSHIP -> 3;
    };
  }

  static @Nullable EntryKind kindOf(byte code) {
    return switch (code) {
      case 1 -> EntryKind.COMMAND;
      case 2 -> EntryKind.NOOP;
      case 3 -> EntryKind.MEMBERSHIP;
      default -> null;
    };
  }
}
