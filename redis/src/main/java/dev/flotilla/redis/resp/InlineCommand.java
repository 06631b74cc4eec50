package dev.flotilla.redis.resp;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses an inline command: whitespace-separated arguments, quoted as in redis-cli. */
public final class InlineCommand {
  private final byte[] line;
  private int position;

  private InlineCommand(ByteString line) {
    this.line = line.toByteArray();
  }

  /**
   * Returns the arguments of a line, or null if a quote is unclosed or a closing quote does not end
   * its argument.
   */
  public static @Nullable List<ByteString> split(ByteString line) {
    return new InlineCommand(line).readArguments();
  }

  private @Nullable List<ByteString> readArguments() {
    List<ByteString> arguments = new ArrayList<>();
    while (position < line.length) {
      if (isWhitespace(peek(0))) {
        position++;
      } else if (readArgument() instanceof ByteString argument) {
        arguments.add(argument);
      } else {
        return null;
      }
    }
    return arguments;
  }

  private @Nullable ByteString readArgument() {
    int start = position;
    while (!atEndOfArgument()) {
      int next = take();
      if (next == '"' || next == '\'') {
        ByteArrayOutputStream argument = new ByteArrayOutputStream();
        argument.write(line, start, position - 1 - start);
        boolean isClosed = readUntil(next, argument) && atEndOfArgument();
        return isClosed ? ByteString.copyFrom(argument.toByteArray()) : null;
      }
    }
    return ByteString.copyFrom(line, start, position - start);
  }

  private boolean readUntil(int quote, ByteArrayOutputStream argument) {
    while (position < line.length) {
      int next = take();
      if (next == quote) {
        return true;
      }
      boolean escapes = next == '\\' && (quote == '"' ? peek(0) >= 0 : peek(0) == quote);
      argument.write(escapes ? takeEscaped() : next);
    }
    return false;
  }

  private int takeEscaped() {
    int letter = take();
    if (letter == 'x' && HexFormat.isHexDigit(peek(0)) && HexFormat.isHexDigit(peek(1))) {
      return 16 * HexFormat.fromHexDigit(take()) + HexFormat.fromHexDigit(take());
    }
    return switch (letter) {
      case 'n' -> '\n';
      case 'r' -> '\r';
      case 't' -> '\t';
      case 'b' -> '\b';
      case 'a' -> 7;
      default -> letter;
    };
  }

  private boolean atEndOfArgument() {
    return position == line.length || isWhitespace(peek(0));
  }

  private static boolean isWhitespace(int character) {
    return character == ' ' || (character >= '\t' && character <= '\r');
  }

  /** Returns the byte at this offset from the current position, or -1 beyond the line's end. */
  private int peek(int ahead) {
    return position + ahead < line.length ? line[position + ahead] & 0xff : -1;
  }

  private int take() {
    return line[position++] & 0xff;
  }
}
