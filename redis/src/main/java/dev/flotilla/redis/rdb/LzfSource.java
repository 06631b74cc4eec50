package dev.flotilla.redis.rdb;

/**
 * A streaming decompressor for the LZF-compressed strings of the RDB format. Only the sliding
 * window that back-references can reach is kept in memory.
 */
final class LzfSource implements RdbInput.Source {
  /** The maximum compression ratio: a 3-byte back-reference expands to at most 264 bytes. */
  static final int MAX_RATIO = 88;

  private static final int REACH = 8 << 10;

  private final RdbInput in;
  private final long end;
  private final long size;
  private final byte[] window;
  private long produced;

  // The bytes remaining in the current run, which is either literal bytes or a back-reference.
  private int left;

  /** The distance of the current back-reference, or 0 in a literal run. */
  private int distance;

  LzfSource(RdbInput in, long compressedBytes, long size) {
    this.in = in;
    this.end = in.position() + compressedBytes;
    this.size = size;
    this.window = new byte[(int) Math.min(size, REACH)];
  }

  @Override
  public int read(byte[] into, int wanted) {
    for (int i = 0; i < wanted; i++) {
      if (left == 0) {
        beginRun();
      }
      into[i] = distance == 0 ? (byte) next() : window[(int) (produced - distance) & (REACH - 1)];
      window[(int) produced++ & (REACH - 1)] = into[i];
      left--;
    }
    if (produced == size && (left > 0 || in.position() != end)) {
      throw in.damaged("a compressed string is longer than it says");
    }
    return wanted;
  }

  private void beginRun() {
    int control = next();
    int length = control >> 5;
    if (length == 0) {
      left = control + 1;
      distance = 0;
      return;
    }
    left = 2 + (length == 7 ? length + next() : length);
    distance = 1 + ((control & 0x1F) << 8 | next());
    if (distance > produced) {
      throw in.damaged("a compressed string refers to bytes before its start");
    }
  }

  private int next() {
    if (in.position() >= end) {
      throw in.damaged("a compressed string is shorter than it says");
    }
    return in.u8();
  }
}
