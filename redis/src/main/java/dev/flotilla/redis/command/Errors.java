package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import java.util.List;
import java.util.Locale;

/**
 * Error replies that several commands share. The texts are identical to Redis's, because client
 * libraries match on them.
 */
public final class Errors {
  public static final String NOT_AN_INTEGER = "ERR value is not an integer or out of range";
  public static final String NOT_A_FLOAT = "ERR value is not a valid float";
  public static final String OVERFLOW = "ERR increment or decrement would overflow";
  public static final String NOT_FINITE = "ERR increment would produce NaN or Infinity";

  /** The maximum number of bytes of client input that an error message quotes. */
  private static final int MAX_QUOTED_BYTES = 128;

  private Errors() {}

  public static CommandError syntax() {
    return new CommandError("ERR syntax error");
  }

  public static CommandError noSuchKey() {
    return new CommandError("ERR no such key");
  }

  public static CommandError invalidExpireTime(String command) {
    return new CommandError("ERR invalid expire time in '" + command + "' command");
  }

  /** Returns the arity error for a lower-case name like {@code mset} or {@code client|list}. */
  public static CommandError arity(String command) {
    return new CommandError("ERR wrong number of arguments for '" + command + "' command");
  }

  /** Returns an error that quotes the beginning of an argument, which need not be valid UTF-8. */
  public static CommandError quoting(String before, ByteString argument, String after) {
    return new CommandError(
        new Reply.Failure(
            text(before).concat(truncate(argument, MAX_QUOTED_BYTES)).concat(text(after))));
  }

  /** Returns the error for a known subcommand whose arguments match none of its forms. */
  public static CommandError subcommandSyntax(List<ByteString> arguments) {
    return quoting(
        "ERR unknown subcommand or wrong number of arguments for '",
        arguments.get(1),
        "'. Try " + Arguments.keyword(arguments.getFirst()) + " HELP.");
  }

  static CommandError unknownSubcommand(String command, ByteString subcommand) {
    return quoting(
        "ERR unknown subcommand '",
        subcommand,
        "'. Try " + command.toUpperCase(Locale.ROOT) + " HELP.");
  }

  static Reply unknownCommand(List<ByteString> arguments) {
    ByteString listed = ByteString.EMPTY;
    for (int i = 1; i < arguments.size() && listed.size() < MAX_QUOTED_BYTES; i++) {
      ByteString argument = truncate(arguments.get(i), MAX_QUOTED_BYTES - listed.size());
      listed = listed.concat(text("'")).concat(argument).concat(text("' "));
    }
    return new Reply.Failure(
        text("ERR unknown command '")
            .concat(truncate(arguments.getFirst(), MAX_QUOTED_BYTES))
            .concat(text("', with args beginning with: "))
            .concat(listed));
  }

  /** Truncates the argument at the limit or, as Redis does, at its first zero byte. */
  private static ByteString truncate(ByteString argument, int limit) {
    int end = 0;
    while (end < Math.min(argument.size(), limit) && argument.byteAt(end) != 0) {
      end++;
    }
    return argument.substring(0, end);
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
