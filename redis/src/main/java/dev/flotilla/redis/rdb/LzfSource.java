package dev.flotilla.redis.rdb;

/** Expands a string in LZF bit by bit. It remembers only as much as a reference can reach. */
final class LzfSource implements RdbInput.Source {
  /** Three bytes repeat at most 264. */
  static final int MAX_RATIO = 88;

  private static final int REACH = 8 << 10;

  private final RdbInput in;
  private final long end;
  private final long size;
  private final byte[] window;
  private long produced;

  // Of the present run.
  private int left;

  /** 0 = its bytes follow as they are. */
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
