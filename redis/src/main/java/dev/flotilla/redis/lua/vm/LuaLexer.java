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
  private final String name;
  private int at;
  private int line = 1;

  LuaLexer(String source, String name) {
    this.source = source;
    this.name = name;
  }

  List<Token> tokens(int limit) {
    List<Token> tokens = new ArrayList<>();
    for (Token token = next(); token != null; token = next()) {
      if (tokens.size() == limit) {
        throw new LuaError(name + ":" + line + ": chunk has more than " + limit + " tokens");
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
    skipBlanks();
    int from = at;
    int c = peek(0);
    if (c == END) {
      return null;
    }
    if (isDigit(c) || (c == '.' && isDigit(peek(1)))) {
      return token(Kind.NUMBER, number(), from);
    }
    if (isWordPart(c)) {
      skipWord();
      String word = source.substring(from, at);
      return token(KEYWORDS.contains(word) ? Kind.SYMBOL : Kind.NAME, word, from);
    }
    if (c == '"' || c == '\'') {
      return token(Kind.STRING, quoted(), from);
    }
    if (c == '[' && (peek(1) == '[' || peek(1) == '=')) {
      int level = level();
      if (peek(level + 1) != '[') {
        throw error("invalid long string delimiter", source.substring(at, at + level + 1));
      }
      return token(Kind.STRING, bracketed(level, "string"), from);
    }
    for (String symbol : LONG_SYMBOLS) {
      if (source.startsWith(symbol, at)) {
        at += symbol.length();
        return token(Kind.SYMBOL, symbol, from);
      }
    }
    at++;
    return token(Kind.SYMBOL, String.valueOf((char) c), from);
  }

  private Token token(Kind kind, Object value, int from) {
    return new Token(kind, value, from, at, line);
  }

  private void skipBlanks() {
    while (true) {
      if (isNewline(peek(0))) {
        newline();
      } else if (LuaNumbers.isSpace(peek(0))) {
        at++;
      } else if (peek(0) == '-' && peek(1) == '-') {
        at += 2;
        if (peek(0) == '[' && peek(level() + 1) == '[') {
          bracketed(level(), "comment");
        } else {
          while (peek(0) != END && !isNewline(peek(0))) {
            at++;
          }
        }
      } else {
        return;
      }
    }
  }

  private Double number() {
    int from = at;
    while (isDigit(peek(0)) || peek(0) == '.') {
      at++;
    }
    if ((peek(0) | 0x20) == 'e') {
      at += peek(1) == '+' || peek(1) == '-' ? 2 : 1;
    }
    skipWord();
    String text = source.substring(from, at);
    Double number = LuaNumbers.parse(text);
    if (number == null) {
      throw error("malformed number", text);
    }
    return number;
  }

  private String quoted() {
    char quote = source.charAt(at++);
    StringBuilder text = new StringBuilder();
    while (peek(0) != quote) {
      int c = peek(0);
      if (c == END || isNewline(c)) {
        throw error("unfinished string", c == END ? "<eof>" : quote + text.toString());
      }
      at++;
      if (c != '\\') {
        text.append((char) c);
      } else if (peek(0) != END) {
        int escaped = escape();
        if (escaped > 255) {
          throw error("escape sequence too large", quote + text.toString());
        }
        text.append((char) escaped);
      }
    }
    at++;
    return text.toString();
  }

  private int escape() {
    int c = peek(0);
    if (isNewline(c)) {
      newline();
      return '\n';
    }
    if (!isDigit(c)) {
      at++;
      int known = "abtnvfr".indexOf(c);
      return known < 0 ? c : 7 + known;
    }
    int code = 0;
    for (int i = 0; i < 3 && isDigit(peek(0)); i++) {
      code = 10 * code + source.charAt(at++) - '0';
    }
    return code;
  }

  private String bracketed(int level, String what) {
    at += level + 2;
    if (isNewline(peek(0))) {
      newline();
    }
    StringBuilder text = new StringBuilder();
    while (peek(0) != ']' || level() != level || peek(level + 1) != ']') {
      if (peek(0) == END) {
        throw error("unfinished long " + what, "<eof>");
      } else if (level == 0 && peek(0) == '[' && peek(1) == '[') {
        throw error("nesting of [[...]] is deprecated", "[");
      } else if (isNewline(peek(0))) {
        newline();
        text.append('\n');
      } else {
        text.append(source.charAt(at++));
      }
    }
    at += level + 2;
    return text.toString();
  }

  /**
   * Returns the level of the long bracket at the current position, which is its number of equals
   * signs.
   */
  private int level() {
    int level = 0;
    while (peek(level + 1) == '=') {
      level++;
    }
    return level;
  }

  private void newline() {
    at += isNewline(peek(1)) && peek(1) != peek(0) ? 2 : 1;
    line++;
  }

  private void skipWord() {
    while (isWordPart(peek(0))) {
      at++;
    }
  }

  private int peek(int ahead) {
    return at + ahead < source.length() ? source.charAt(at + ahead) : END;
  }

  private LuaError error(String problem, String near) {
    return new LuaError(name + ":" + line + ": " + problem + " near '" + near + "'");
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
