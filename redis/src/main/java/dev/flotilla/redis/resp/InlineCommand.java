package dev.flotilla.redis.resp;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses an inline command: whitespace-separated arguments, quoted as in redis-cli. */
public final class InlineCommand {
  private final ByteString line;
  private final ByteArrayOutputStream argument = new ByteArrayOutputStream();
  private int position;

  private InlineCommand(ByteString line) {
    this.line = line;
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
    while (position < line.size()) {
      if (isWhitespace(peek(0))) {
        position++;
      } else if (readArgument()) {
        arguments.add(ByteString.copyFrom(argument.toByteArray()));
        argument.reset();
      } else {
        return null;
      }
    }
    return arguments;
  }

  private boolean readArgument() {
    while (!atEndOfArgument()) {
      int next = take();
      if (next == '"' || next == '\'') {
        return readUntil(next) && atEndOfArgument();
      }
      argument.write(next);
    }
    return true;
  }

  private boolean readUntil(int quote) {
    while (position < line.size()) {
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
    return position == line.size() || isWhitespace(peek(0));
  }

  private static boolean isWhitespace(int character) {
    return character == ' ' || (character >= '\t' && character <= '\r');
  }

  /** Returns the byte at this offset from the current position, or -1 beyond the line's end. */
  private int peek(int ahead) {
    return position + ahead < line.size() ? line.byteAt(position + ahead) & 0xff : -1;
  }

  private int take() {
    return line.byteAt(position++) & 0xff;
  }
}
