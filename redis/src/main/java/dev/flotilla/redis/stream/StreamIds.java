package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandError;
import java.nio.charset.StandardCharsets;

/** Parses and formats stream entry IDs, which are two unsigned integers separated by a dash. */
final class StreamIds {
  /** The maximum sequence number, as an unsigned long. */
  static final long MAX_SEQUENCE = -1;

  private static final int MAX_BYTES = 127;

  private StreamIds() {}

  /** Parses an ID, with {@code defaultSequence} if the argument has only the milliseconds. */
  static Id parse(ByteString argument, long defaultSequence) {
    if (argument.size() > MAX_BYTES) {
      throw invalid();
    }
    String text = argument.toString(StandardCharsets.ISO_8859_1);
    int dash = text.indexOf('-');
    return dash < 0
        ? new Id(parseUnsigned(text), defaultSequence)
        : new Id(parseUnsigned(text.substring(0, dash)), parseUnsigned(text.substring(dash + 1)));
  }

  static boolean isId(ByteString argument) {
    try {
      var _ = parse(argument, 0);
      return true;
    } catch (CommandError invalidId) {
      return false;
    }
  }

  /** Parses an ID, and also accepts {@code -} and {@code +} for the minimum and maximum ID. */
  static Id parseBound(ByteString argument, long defaultSequence) {
    if (isSymbol(argument, '-')) {
      return Id.MIN;
    }
    return isSymbol(argument, '+') ? Id.MAX : parse(argument, defaultSequence);
  }

  static boolean isSymbol(ByteString argument, char symbol) {
    return argument.size() == 1 && argument.byteAt(0) == symbol;
  }

  /** Parses the start of a range. An exclusive bound, after {@code (}, yields the next ID. */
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

  /** Parses the end of a range. An exclusive bound, after {@code (}, yields the previous ID. */
  static Id parseEnd(ByteString argument) {
    if (!isExclusive(argument)) {
      return parseBound(argument, MAX_SEQUENCE);
    }
    Id id = parse(argument.substring(1), MAX_SEQUENCE);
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

  private static long parseUnsigned(String text) {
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
