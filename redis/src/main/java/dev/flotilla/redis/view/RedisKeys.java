package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * Maps Redis keys to the cluster's stored keys. Key {@code k} of database {@code n} is stored as
 * {@code redis/n/k}. All other keys under {@code redis/} hold internal state.
 */
public final class RedisKeys {
  public static final ByteString ROOT = ByteString.copyFromUtf8("redis/");

  /** All databases but no internal keys, because only database prefixes continue with a digit. */
  public static final KeyInterval ALL_DATABASES =
      new KeyInterval(ByteString.copyFromUtf8("redis/0"), ByteString.copyFromUtf8("redis/:"));

  /** The internal key, relative to {@link #ROOT}, that stores the function libraries. */
  public static final ByteString FUNCTIONS = ByteString.copyFromUtf8("functions");

  /** The maximum size of a key, including its prefix. */
  public static final int MAX_KEY_BYTES = 4 << 10;

  /** The names of all internal keys, relative to {@link #ROOT}. Each new kind must match. */
  private static final Pattern RESERVED =
      Pattern.compile(
          "(?s)clock|flush|flush-waiting|functions|loaded-scripts"
              + "|(cursors|messages|script[a-z-]*|settings|shards|subscribers)/.*|\\{.*");

  private static final ByteString[] DATABASE_PREFIXES = new ByteString[CommandContext.DATABASES];

  static {
    Arrays.setAll(DATABASE_PREFIXES, number -> ByteString.copyFromUtf8("redis/" + number + "/"));
  }

  private RedisKeys() {}

  /** Returns the prefix of a database's keys. */
  public static ByteString prefix(int database) {
    return DATABASE_PREFIXES[database];
  }

  /** Returns the database of a stored key, or -1 if it belongs to none. */
  public static int databaseOf(ByteString stored) {
    for (int number = 0; number < DATABASE_PREFIXES.length; number++) {
      if (stored.startsWith(DATABASE_PREFIXES[number])) {
        return number;
      }
    }
    return -1;
  }

  /** Returns whether a stored key holds internal state, such as pub/sub messages or functions. */
  public static boolean isInternal(ByteString stored) {
    return stored.startsWith(ROOT) && !ALL_DATABASES.contains(stored);
  }

  /**
   * Returns whether a stored key is one that Flotilla itself keeps, or has kept in an earlier
   * release. Copies leave those out. Users of HTTP may have other keys below {@link #ROOT}.
   */
  public static boolean isReserved(ByteString stored) {
    return isInternal(stored)
        && RESERVED.matcher(stored.substring(ROOT.size()).toStringUtf8()).matches();
  }

  /** Returns the stored key for a key of a database. */
  public static ByteString of(int database, ByteString key) {
    return DATABASE_PREFIXES[database].concat(key);
  }
}
