package dev.flotilla.raft.log;

/**
 * The size settings of the write-ahead log.
 *
 * @param segmentBytes the size at which the log continues in a new segment file
 * @param maxBufferBytes the size at which buffered records are written to the file even before the
 *     sync; a larger record is written in one piece
 */
public record WalOptions(long segmentBytes, int maxBufferBytes) {
  /** Offsets within a segment are 32 bits on disk and in memory. */
  private static final long MAX_SEGMENT_BYTES = 1L << 30;

  private static final int DEFAULT_MAX_BUFFER_BYTES = 4 << 20;

  public static final WalOptions DEFAULT = new WalOptions(16L << 20);

  public WalOptions {
    if (segmentBytes < LogFormat.ALIGNMENT || segmentBytes > MAX_SEGMENT_BYTES) {
      throw new IllegalArgumentException("segment of " + segmentBytes + " bytes");
    }
    if (maxBufferBytes < LogFormat.ALIGNMENT || maxBufferBytes > MAX_SEGMENT_BYTES) {
      throw new IllegalArgumentException("buffer of " + maxBufferBytes + " bytes");
    }
  }

  public WalOptions(long segmentBytes) {
    this(segmentBytes, DEFAULT_MAX_BUFFER_BYTES);
  }
}
