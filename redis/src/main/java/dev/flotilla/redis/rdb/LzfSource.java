package dev.flotilla.redis.rdb;

/**
 * A streaming decompressor for the LZF-compressed strings of the RDB format. Only the sliding
 * window that back-references can reach is kept in memory.
 */
final class LzfSource implements RdbInput.Source {
  /** The maximum compression ratio: a 3-byte back-reference expands to at most 264 bytes. */
  static final int MAX_RATIO = 88;

  private static final int WINDOW_BYTES = 8 << 10;

  private final RdbInput in;
  private final long end;
  private final long size;
  private final byte[] window;
  private long produced;

  // The bytes remaining in the current run, which is either literal bytes or a back-reference.
  private int runRemaining;

  /** The distance of the current back-reference, or 0 in a literal run. */
  private int distance;

  LzfSource(RdbInput in, long compressedBytes, long size) {
    this.in = in;
    this.end = in.position() + compressedBytes;
    this.size = size;
    this.window = new byte[(int) Math.min(size, WINDOW_BYTES)];
  }

  @Override
  public int read(byte[] into, int wanted) {
    for (int i = 0; i < wanted; i++) {
      if (runRemaining == 0) {
        beginRun();
      }
      into[i] =
          distance == 0
              ? (byte) readByte()
              : window[(int) (produced - distance) & (WINDOW_BYTES - 1)];
      window[(int) produced++ & (WINDOW_BYTES - 1)] = into[i];
      runRemaining--;
    }
    if (produced == size && (runRemaining > 0 || in.position() != end)) {
      throw in.formatError("a compressed string is longer than it says");
    }
    return wanted;
  }

  private void beginRun() {
    int control = readByte();
    int length = control >> 5;
    if (length == 0) {
      runRemaining = control + 1;
      distance = 0;
      return;
    }
    runRemaining = 2 + (length == 7 ? length + readByte() : length);
    distance = 1 + ((control & 0x1F) << 8 | readByte());
    if (distance > produced) {
      throw in.formatError("a compressed string refers to bytes before its start");
    }
  }

  private int readByte() {
    if (in.position() >= end) {
      throw in.formatError("a compressed string is shorter than it says");
    }
    return in.u8();
  }
}
