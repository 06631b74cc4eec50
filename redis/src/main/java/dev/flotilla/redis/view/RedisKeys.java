package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
import java.util.Arrays;

/** Where the port keeps its keys. */
public final class RedisKeys {
  public static final ByteString ROOT = ByteString.copyFromUtf8("redis/");

  /** The keys of the databases, whose numbers begin with a digit, but not the port's own. */
  public static final KeyInterval ALL_DATABASES =
      new KeyInterval(ByteString.copyFromUtf8("redis/0"), ByteString.copyFromUtf8("redis/:"));

  /** The port's own key, below {@link #ROOT}, that has the libraries of functions. */
  public static final ByteString FUNCTIONS = ByteString.copyFromUtf8("functions");

  /** A key with its prefix. */
  public static final int MAX_KEY_BYTES = 4 << 10;

  private static final ByteString[] DATABASES = new ByteString[CommandContext.DATABASES];

  static {
    Arrays.setAll(DATABASES, number -> ByteString.copyFromUtf8("redis/" + number + "/"));
  }

  private RedisKeys() {}

  /** The prefix of a database's keys. */
  public static ByteString prefix(int database) {
    return DATABASES[database];
  }

  /** The database of a stored key; -1 if it has none. */
  public static int databaseOf(ByteString stored) {
    for (int number = 0; number < DATABASES.length; number++) {
      if (stored.startsWith(DATABASES[number])) {
        return number;
      }
    }
    return -1;
  }

  /** Returns whether the port keeps its own state in this key, such as messages or functions. */
  public static boolean isInternal(ByteString stored) {
    return stored.startsWith(ROOT) && !ALL_DATABASES.contains(stored);
  }

  /** The name under which a key is stored. */
  public static ByteString of(int database, ByteString key) {
    return DATABASES[database].concat(key);
  }
}
