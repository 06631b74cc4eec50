package dev.flotilla.redis.lua.vm;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Splits Lua 5.1 source text into tokens. */
final class LuaLexer {
  private static final int END = -1;
  private static final List<String> LONG_SYMBOLS = List.of("...", "..", "==", "~=", "<=", ">=");
  private static final List<String> KEYWORDS =
      List.of(
          ("and break do else elseif end false for function if in local nil not or repeat return"
                  + " then true until while")
              .split(" "));

  enum Kind {
    NAME,
    NUMBER,
    STRING,
    /** A keyword or an operator. */
    SYMBOL
  }

  /**
   * A token, with its source offsets and the line on which it ends. The value is a {@code Double}
   * for a number, and otherwise a {@code String}.
   */
  record Token(Kind kind, Object value, int from, int to, int line) {
    boolean is(String symbol) {
      return kind == Kind.SYMBOL && value.equals(symbol);
    }
  }

  private final String source;
  private final String chunkName;
  private int position;
  private int line = 1;

  LuaLexer(String source, String chunkName) {
    this.source = source;
    this.chunkName = chunkName;
  }

  List<Token> tokens(int limit) {
    List<Token> tokens = new ArrayList<>();
    for (Token token = next(); token != null; token = next()) {
      if (tokens.size() == limit) {
        throw new LuaError(chunkName + ":" + line + ": chunk has more than " + limit + " tokens");
      }
      tokens.add(token);
    }
    return tokens;
  }

  /** Returns the current line number, which is the last line once all tokens have been read. */
  int line() {
    return line;
  }

  private @Nullable Token next() {
    skipWhitespaceAndComments();
    int from = position;
    int c = peek(0);
    if (c == END) {
      return null;
    }
    if (isDigit(c) || (c == '.' && isDigit(peek(1)))) {
      return token(Kind.NUMBER, readNumber(), from);
    }
    if (isWordPart(c)) {
      skipWord();
      String word = source.substring(from, position);
      return token(KEYWORDS.contains(word) ? Kind.SYMBOL : Kind.NAME, word, from);
    }
    if (c == '"' || c == '\'') {
      return token(Kind.STRING, readQuotedString(), from);
    }
    if (c == '[' && (peek(1) == '[' || peek(1) == '=')) {
      int level = longBracketLevel();
      if (peek(level + 1) != '[') {
        throw error(
            "invalid long string delimiter", source.substring(position, position + level + 1));
      }
      return token(Kind.STRING, readLongString(level, "string"), from);
    }
    for (String symbol : LONG_SYMBOLS) {
      if (source.startsWith(symbol, position)) {
        position += symbol.length();
        return token(Kind.SYMBOL, symbol, from);
      }
    }
    position++;
    return token(Kind.SYMBOL, String.valueOf((char) c), from);
  }

  private Token token(Kind kind, Object value, int from) {
    return new Token(kind, value, from, position, line);
  }

  private void skipWhitespaceAndComments() {
    while (true) {
      if (isNewline(peek(0))) {
        skipNewline();
      } else if (LuaNumbers.isSpace(peek(0))) {
        position++;
      } else if (peek(0) == '-' && peek(1) == '-') {
        position += 2;
        if (peek(0) == '[' && peek(longBracketLevel() + 1) == '[') {
          readLongString(longBracketLevel(), "comment");
        } else {
          while (peek(0) != END && !isNewline(peek(0))) {
            position++;
          }
        }
      } else {
        return;
      }
    }
  }

  private Double readNumber() {
    int from = position;
    while (isDigit(peek(0)) || peek(0) == '.') {
      position++;
    }
    if ((peek(0) | 0x20) == 'e') {
      position += peek(1) == '+' || peek(1) == '-' ? 2 : 1;
    }
    skipWord();
    String text = source.substring(from, position);
    Double number = LuaNumbers.parse(text);
    if (number == null) {
      throw error("malformed number", text);
    }
    return number;
  }

  private String readQuotedString() {
    char quote = source.charAt(position++);
    StringBuilder text = new StringBuilder();
    while (peek(0) != quote) {
      int c = peek(0);
      if (c == END || isNewline(c)) {
        throw error("unfinished string", c == END ? "<eof>" : quote + text.toString());
      }
      position++;
      if (c != '\\') {
        text.append((char) c);
      } else if (peek(0) != END) {
        int escaped = readEscape();
        if (escaped > 255) {
          throw error("escape sequence too large", quote + text.toString());
        }
        text.append((char) escaped);
      }
    }
    position++;
    return text.toString();
  }

  private int readEscape() {
    int c = peek(0);
    if (isNewline(c)) {
      skipNewline();
      return '\n';
    }
    if (!isDigit(c)) {
      position++;
      int escapeIndex = "abtnvfr".indexOf(c);
      return escapeIndex < 0 ? c : 7 + escapeIndex;
    }
    int code = 0;
    for (int i = 0; i < 3 && isDigit(peek(0)); i++) {
      code = 10 * code + source.charAt(position++) - '0';
    }
    return code;
  }

  private String readLongString(int level, String construct) {
    position += level + 2;
    if (isNewline(peek(0))) {
      skipNewline();
    }
    StringBuilder text = new StringBuilder();
    while (peek(0) != ']' || longBracketLevel() != level || peek(level + 1) != ']') {
      if (peek(0) == END) {
        throw error("unfinished long " + construct, "<eof>");
      } else if (level == 0 && peek(0) == '[' && peek(1) == '[') {
        throw error("nesting of [[...]] is deprecated", "[");
      } else if (isNewline(peek(0))) {
        skipNewline();
        text.append('\n');
      } else {
        text.append(source.charAt(position++));
      }
    }
    position += level + 2;
    return text.toString();
  }

  /** Returns the number of equals signs in the long bracket at the current position. */
  private int longBracketLevel() {
    int level = 0;
    while (peek(level + 1) == '=') {
      level++;
    }
    return level;
  }

  private void skipNewline() {
    position += isNewline(peek(1)) && peek(1) != peek(0) ? 2 : 1;
    line++;
  }

  private void skipWord() {
    while (isWordPart(peek(0))) {
      position++;
    }
  }

  private int peek(int ahead) {
    return position + ahead < source.length() ? source.charAt(position + ahead) : END;
  }

  private LuaError error(String problem, String near) {
    return new LuaError(chunkName + ":" + line + ": " + problem + " near '" + near + "'");
  }

  private static boolean isDigit(int c) {
    return c >= '0' && c <= '9';
  }

  private static boolean isWordPart(int c) {
    return isDigit(c) || c == '_' || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
  }

  private static boolean isNewline(int c) {
    return c == '\n' || c == '\r';
  }
}
