package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandError;
import java.nio.charset.StandardCharsets;

/** The ids of entries as text: two unsigned numbers with a dash between them. */
final class StreamIds {
  /** The highest unsigned number. */
  static final long HIGHEST = -1;

  private static final int MAX_BYTES = 127;

  private StreamIds() {}

  /**
   * @param sequence for an id that has only its first number
   */
  static Id parse(ByteString argument, long sequence) {
    if (argument.size() > MAX_BYTES) {
      throw invalid();
    }
    String text = argument.toString(StandardCharsets.ISO_8859_1);
    int dash = text.indexOf('-');
    return dash < 0
        ? new Id(number(text), sequence)
        : new Id(number(text.substring(0, dash)), number(text.substring(dash + 1)));
  }

  static boolean isId(ByteString argument) {
    try {
      var _ = parse(argument, 0);
      return true;
    } catch (CommandError noId) {
      return false;
    }
  }

  /** Also takes {@code -} and {@code +} for the lowest and the highest id. */
  static Id parseBound(ByteString argument, long sequence) {
    if (is(argument, '-')) {
      return Id.MIN;
    }
    return is(argument, '+') ? Id.MAX : parse(argument, sequence);
  }

  static boolean is(ByteString argument, char sign) {
    return argument.size() == 1 && argument.byteAt(0) == sign;
  }

  /** The start of a range, which {@code (} moves to the next id. */
  static Id parseStart(ByteString argument) {
    if (!isExclusive(argument)) {
      return parseBound(argument, 0);
    }
    Id id = parse(argument.substring(1), 0);
    if (id.equals(Id.MAX)) {
      throw new CommandError("ERR invalid start ID for the interval");
    }
    return id.next();
  }

  /** The end of a range, which {@code (} moves to the id before. */
  static Id parseEnd(ByteString argument) {
    if (!isExclusive(argument)) {
      return parseBound(argument, HIGHEST);
    }
    Id id = parse(argument.substring(1), HIGHEST);
    if (id.equals(Id.MIN)) {
      throw new CommandError("ERR invalid end ID for the interval");
    }
    return new Id(id.sequence() == 0 ? id.millis() - 1 : id.millis(), id.sequence() - 1);
  }

  private static boolean isExclusive(ByteString argument) {
    return argument.size() > 1 && argument.byteAt(0) == '(';
  }

  static Reply reply(Id id) {
    return Reply.bulk(id.toString());
  }

  private static long number(String text) {
    try {
      return Long.parseUnsignedLong(text.stripLeading());
    } catch (NumberFormatException e) {
      throw invalid();
    }
  }

  private static CommandError invalid() {
    return new CommandError("ERR Invalid stream ID specified as stream command argument");
  }
}
