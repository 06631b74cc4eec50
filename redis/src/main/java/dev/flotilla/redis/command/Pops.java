package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Floats;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the commands share that take from the first of several keys, or wait for one. */
public final class Pops {
  private static final String NEGATIVE_TIMEOUT = "ERR timeout is negative";

  private Pops() {}

  /**
   * The arguments of LMPOP, ZMPOP and their blocking forms.
   *
   * @param fromEnd whether they say RIGHT or MAX
   */
  public record Several(List<ByteString> keys, boolean fromEnd, long count) {
    /**
     * @param index of the number of keys
     * @param start the word for the collection's start
     * @param end the word for its end
     */
    public static Several parse(List<ByteString> arguments, int index, String start, String end) {
      Options options = new Options(arguments, index);
      List<ByteString> keys =
          options.next(options.integer(1, Long.MAX_VALUE, "ERR numkeys should be greater than 0"));
      boolean fromEnd = isEnd(options.next(), start, end);
      long count =
          options.take("COUNT")
              ? options.integer(1, Long.MAX_VALUE, "ERR count should be greater than 0")
              : 1;
      options.end();
      return new Several(keys, fromEnd, count);
    }
  }

  /** Which of two words the argument is. */
  public static boolean isEnd(ByteString argument, String start, String end) {
    if (Arguments.is(argument, start)) {
      return false;
    }
    if (Arguments.is(argument, end)) {
      return true;
    }
    throw Errors.syntax();
  }

  /** The first of the keys for which {@link #isPresent} holds. */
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
   * Whether the key exists. Another type is an error only until the command has blocked; from then
   * on the command goes on waiting, as in Redis.
   */
  public static boolean isPresent(CommandContext context, ByteString key, KeyType type) {
    Item item = context.isRetry() ? context.get(key) : context.get(key, type);
    return item != null && item.type() == type;
  }

  /** A timeout in seconds, as milliseconds that are rounded up. Zero means none. */
  public static long timeoutOfSeconds(ByteString argument) {
    String error = "ERR timeout is not a float or out of range";
    Arguments.longDouble(argument, error);
    double millis = Math.ceil(Floats.parseBound(argument).orElseThrow() * 1000);
    if (millis >= 0x1p63) {
      throw new CommandError("ERR timeout is out of range");
    }
    if (millis < 0) {
      throw new CommandError(NEGATIVE_TIMEOUT);
    }
    return (long) millis;
  }

  /** A timeout in milliseconds. Zero means none. */
  public static long timeoutOfMillis(ByteString argument) {
    long millis = Arguments.integer(argument, "ERR timeout is not an integer or out of range");
    if (millis < 0) {
      throw new CommandError(NEGATIVE_TIMEOUT);
    }
    return millis;
  }
}
