package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Floats;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Helpers for the commands that pop from the first non-empty of several keys, or block until a key
 * has data, such as LMPOP and BLPOP.
 */
public final class Pops {
  private static final String NEGATIVE_TIMEOUT = "ERR timeout is negative";
  private static final String LONG_TIMEOUT = "ERR timeout is out of range";

  /** Redis refuses a timeout that overflows when it is added to the present time. */
  private static final long MAX_TIMEOUT_MILLIS = Long.MAX_VALUE - (1L << 42);

  private Pops() {}

  /** The arguments of LMPOP, ZMPOP and their variants. {@code fromEnd} means RIGHT or MAX. */
  public record MultiPop(List<ByteString> keys, boolean fromEnd, long count) {
    /**
     * Parses the keys from {@code numkeys} at {@code index}, the direction and the optional COUNT.
     * {@code start} and {@code end} are the direction's keywords, such as LEFT and RIGHT.
     */
    public static MultiPop parse(List<ByteString> arguments, int index, String start, String end) {
      Options options = new Options(arguments, index);
      List<ByteString> keys =
          options.next(options.integer(1, Long.MAX_VALUE, "ERR numkeys should be greater than 0"));
      boolean fromEnd = isSecondKeyword(options.next(), start, end);
      long count =
          options.take("COUNT")
              ? options.integer(1, Long.MAX_VALUE, "ERR count should be greater than 0")
              : 1;
      options.expectEnd();
      return new MultiPop(keys, fromEnd, count);
    }
  }

  /** Returns whether the argument is {@code second}. Throws unless it is one of the keywords. */
  public static boolean isSecondKeyword(ByteString argument, String first, String second) {
    if (Arguments.is(argument, first)) {
      return false;
    }
    if (Arguments.is(argument, second)) {
      return true;
    }
    throw Errors.syntax();
  }

  /** Returns the first key for which {@link #isPresent} is true, or null if there is none. */
  public static @Nullable ByteString firstPresent(
      CommandContext context, List<ByteString> keys, KeyType type) {
    for (ByteString key : keys) {
      if (isPresent(context, key, type)) {
        return key;
      }
    }
    return null;
  }

  /**
   * Returns whether the key exists with the given type. As in Redis, a key of another type is an
   * error before the command has blocked, and is ignored afterwards.
   */
  public static boolean isPresent(CommandContext context, ByteString key, KeyType type) {
    Item item = context.isRetry() ? context.get(key) : context.get(key, type);
    return item != null && item.type() == type;
  }

  /** Parses a timeout in seconds into milliseconds, rounded up. Zero means no timeout. */
  public static long parseTimeoutSeconds(ByteString argument) {
    String error = "ERR timeout is not a float or out of range";
    // Validate strictly first, because parseBound is lenient.
    Arguments.longDouble(argument, error);
    double millis = Math.ceil(Floats.parseBound(argument).orElseThrow() * 1000);
    if (millis >= 0x1p63) {
      throw new CommandError(LONG_TIMEOUT);
    }
    if (millis < 0) {
      throw new CommandError(NEGATIVE_TIMEOUT);
    }
    return (long) millis;
  }

  /** Parses a timeout in milliseconds. Zero means no timeout. */
  public static long parseTimeoutMillis(ByteString argument) {
    long millis = Arguments.integer(argument, "ERR timeout is not an integer or out of range");
    if (millis < 0) {
      throw new CommandError(NEGATIVE_TIMEOUT);
    }
    if (millis > MAX_TIMEOUT_MILLIS) {
      throw new CommandError(LONG_TIMEOUT);
    }
    return millis;
  }
}
