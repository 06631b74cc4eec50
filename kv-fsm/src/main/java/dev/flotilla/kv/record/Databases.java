package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.stream.IntStream;

/** Maps stored keys to the 16 Redis databases, under {@code redis/0/} to {@code redis/15/}. */
public final class Databases {
  public static final int COUNT = 16;
  public static final int NONE = -1;

  /** The {@linkplain #bit mask} of all databases. */
  public static final int ALL = (1 << COUNT) - 1;

  /** The start of the key range that contains all databases. The range ends before {@link #END}. */
  public static final ByteString START = ByteString.copyFromUtf8("redis/0");

  public static final ByteString END = ByteString.copyFromUtf8("redis/:");

  private static final byte[] ROOT = "redis/".getBytes(StandardCharsets.US_ASCII);

  private Databases() {}

  /** Returns the database's bit in a mask of databases, or 0 for {@link #NONE}. */
  public static int bit(int database) {
    return database == NONE ? 0 : 1 << database;
  }

  /** Returns the numbers of the databases in a mask. */
  public static int[] inMask(int databases) {
    return IntStream.range(0, COUNT).filter(each -> (databases & bit(each)) != 0).toArray();
  }

  /** Returns the mask of the databases that have a key of the range. */
  public static int overlapping(KeyInterval range) {
    return IntStream.range(0, COUNT)
        .filter(database -> !KeyInterval.ofPrefix(prefix(database)).intersect(range).isEmpty())
        .map(Databases::bit)
        .sum();
  }

  public static ByteString prefix(int database) {
    return ByteString.copyFromUtf8("redis/" + database + "/");
  }

  /** Returns the database of a record key, or {@link #NONE}. Every write calls this method. */
  public static int of(byte[] recordKey) {
    int at = KeyCodec.PREFIX_BYTES + ROOT.length;
    if (recordKey.length < at + 2
        || !Arrays.equals(recordKey, KeyCodec.PREFIX_BYTES, at, ROOT, 0, ROOT.length)) {
      return NONE;
    }
    int first = recordKey[at] - '0';
    if (recordKey[at + 1] == '/') {
      return first >= 0 && first < 10 ? first : NONE;
    }
    int second = recordKey[at + 1] - '0';
    boolean hasTwoDigits = recordKey.length > at + 2 && recordKey[at + 2] == '/';
    return hasTwoDigits && first == 1 && second >= 0 && 10 + second < COUNT ? 10 + second : NONE;
  }
}
