package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Floats;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.syntax.LongDouble;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * Parses the arguments of Redis commands, and throws a {@link CommandError} with Redis's message
 * for an invalid argument. If a method takes an {@code error}, that text, which includes the error
 * code, replaces all default messages.
 */
public final class Arguments {
  private static final int MAX_KEYWORD_LENGTH = 32;

  /** Compiling a pattern takes several times its size, and may run on an event loop. */
  private static final int MAX_PATTERN_BYTES = 64 << 10;

  private Arguments() {}

  /** Returns an argument that is a glob pattern, unless it is too long for one. */
  public static ByteString pattern(ByteString argument) {
    if (argument.size() > MAX_PATTERN_BYTES) {
      throw new CommandError("ERR a pattern may have at most " + MAX_PATTERN_BYTES + " bytes");
    }
    return argument;
  }

  /** Returns whether the argument equals the ASCII keyword, ignoring case. */
  public static boolean is(ByteString argument, String keyword) {
    if (argument.size() != keyword.length()) {
      return false;
    }
    for (int i = 0; i < keyword.length(); i++) {
      if (upperCase(argument.byteAt(i)) != upperCase(keyword.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  /** Returns the argument in upper case, or an empty string if it is too long for a keyword. */
  public static String keyword(ByteString argument) {
    if (argument.size() > MAX_KEYWORD_LENGTH) {
      return "";
    }
    byte[] bytes = argument.toByteArray();
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) upperCase(bytes[i]);
    }
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  static int upperCase(int c) {
    return c >= 'a' && c <= 'z' ? c - ('a' - 'A') : c;
  }

  public static long integer(ByteString argument) {
    return integer(argument, Errors.NOT_AN_INTEGER);
  }

  public static long integer(ByteString argument, String error) {
    OptionalLong value = Integers.parse(argument);
    if (value.isEmpty()) {
      throw new CommandError(error);
    }
    return value.getAsLong();
  }

  /** Parses an integer between {@code min} and {@code max}, inclusive. */
  public static long integer(ByteString argument, long min, long max) {
    long value = integer(argument);
    if (value < min || value > max) {
      // The message lacks "be", exactly as in Redis 7.0.
      throw new CommandError(
          "ERR value is out of range, value must between " + min + " and " + max);
    }
    return value;
  }

  /** Parses an integer between {@code min} and {@code max}, inclusive. */
  public static long integer(ByteString argument, long min, long max, String error) {
    long value = integer(argument, error);
    if (value < min || value > max) {
      throw new CommandError(error);
    }
    return value;
  }

  /** Parses a non-negative integer, such as the count of LPOP. */
  public static long count(ByteString argument) {
    return integer(argument, 0, Long.MAX_VALUE, "ERR value is out of range, must be positive");
  }

  public static int database(ByteString argument) {
    long number = integer(argument, Integer.MIN_VALUE, Integer.MAX_VALUE);
    if (number < 0 || number >= CommandContext.DATABASES) {
      throw new CommandError("ERR DB index is out of range");
    }
    return (int) number;
  }

  /** Returns the name of a FLUSHDB or FLUSHALL in the audit log. */
  public static String describeFlush(boolean all, int database) {
    return all ? "FLUSHALL" : "FLUSHDB of database " + database;
  }

  /** Validates the arguments of FLUSHDB or FLUSHALL, and returns the databases to empty. */
  public static int[] flushedDatabases(boolean all, List<ByteString> arguments, int selected) {
    if (arguments.size() > 2
        || (arguments.size() == 2
            && !is(arguments.get(1), "SYNC")
            && !is(arguments.get(1), "ASYNC"))) {
      throw Errors.syntax();
    }
    return all ? IntStream.range(0, CommandContext.DATABASES).toArray() : new int[] {selected};
  }

  /** Parses a double, which may be infinite. */
  public static double parseDouble(ByteString argument) {
    return parseDouble(argument, Errors.NOT_A_FLOAT);
  }

  /** Parses a double, which may be infinite. */
  public static double parseDouble(ByteString argument, String error) {
    OptionalDouble value = Floats.parse(argument);
    if (value.isEmpty()) {
      throw new CommandError(error);
    }
    return value.getAsDouble();
  }

  /** Parses an operand of INCRBYFLOAT, which may be infinite. */
  public static LongDouble longDouble(ByteString argument, String error) {
    LongDouble value = LongDouble.parse(argument);
    if (value == null) {
      throw new CommandError(error);
    }
    return value;
  }
}
