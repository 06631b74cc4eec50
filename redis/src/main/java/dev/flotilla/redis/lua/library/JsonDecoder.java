package dev.flotilla.redis.lua.library;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import dev.flotilla.redis.lua.vm.LuaTable;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;

/** Implements {@code cjson.decode} for Redis scripts, with a non-recursive JSON parser. */
final class JsonDecoder {
  private static final String ESCAPES = "\"\\/bfnrt";
  private static final String ESCAPED = "\"\\/\b\f\n\r\t";

  /** The token types. Error messages show their names with the prefix "T_". */
  private enum Kind {
    OBJ_BEGIN,
    OBJ_END,
    ARR_BEGIN,
    ARR_END,
    COLON,
    COMMA,
    STRING,
    NUMBER,
    BOOLEAN,
    NULL,
    END,
    ERROR
  }

  private static final class OpenTable {
    final LuaTable table;
    final boolean isObject;
    int items;

    OpenTable(LuaTable table, boolean isObject) {
      this.table = table;
      this.isObject = isObject;
    }
  }

  /** The unfinished objects and arrays, innermost last. Recursion could overflow the stack. */
  private final Deque<OpenTable> openTables = new ArrayDeque<>();

  private final LuaArguments arguments;
  private final JsonSettings settings;
  private final String text;
  private int position;

  // The following fields describe the current token. The value of an ERROR token is its message.
  private Kind kind = Kind.END;
  private Object value = NIL;
  private int start;

  private JsonDecoder(LuaArguments arguments, JsonSettings settings) {
    this.arguments = arguments;
    this.settings = settings;
    this.text = arguments.text(1);
  }

  static Object decode(LuaArguments arguments, JsonSettings settings) {
    return new JsonDecoder(arguments, settings).parseDocument();
  }

  private Object parseDocument() {
    arguments.budget().chargeSteps(text.length() / 4);
    if (text.length() >= 2 && (peek(0) == 0 || peek(1) == 0)) {
      throw arguments.error("JSON parser does not support UTF-16 or UTF-32");
    }
    nextToken();
    Object result = parseValue();
    while (!openTables.isEmpty()) {
      continueTable(openTables.getLast());
    }
    expect(nextToken() == Kind.END, "the end");
    return result;
  }

  /**
   * Returns the value that starts at the current token. An object or array is returned as an empty
   * table, and pushed onto the stack to be filled later.
   */
  private Object parseValue() {
    if (kind != Kind.OBJ_BEGIN && kind != Kind.ARR_BEGIN) {
      expect(kind.compareTo(Kind.STRING) >= 0 && kind.compareTo(Kind.NULL) <= 0, "value");
      return value;
    }
    int depth = openTables.size() + 1;
    if (depth > Math.min(settings.maxDecodeDepth, JsonSettings.MAX_DEPTH)) {
      throw arguments.error(
          "Found too many nested data structures (" + depth + ") at character " + position);
    }
    LuaTable table = new LuaTable(arguments.budget());
    openTables.add(new OpenTable(table, kind == Kind.OBJ_BEGIN));
    return table;
  }

  /** Parses the next item of an unfinished table, or its closing bracket. */
  private void continueTable(OpenTable current) {
    if (nextToken() == (current.isObject ? Kind.OBJ_END : Kind.ARR_END)) {
      openTables.removeLast();
      return;
    }
    if (current.items++ > 0) {
      expect(kind == Kind.COMMA, current.isObject ? "comma or object end" : "comma or array end");
      nextToken();
    }
    Object key = current.isObject ? parseKey() : (Object) (double) current.items;
    current.table.set(key, parseValue());
  }

  private Object parseKey() {
    expect(kind == Kind.STRING, "object key string");
    Object key = value;
    expect(nextToken() == Kind.COLON, "colon");
    nextToken();
    return key;
  }

  private void expect(boolean found, String expected) {
    if (!found) {
      Object name = kind == Kind.ERROR ? value : "T_" + kind;
      throw arguments.error(
          "Expected " + expected + " but found " + name + " at character " + (start + 1));
    }
  }

  private Kind nextToken() {
    arguments.budget().chargeSteps(2);
    while (" \t\n\r".indexOf(peek(0)) >= 0) {
      position++;
    }
    start = position;
    kind =
        switch (peek(0)) {
          case 0 -> Kind.END;
          case '{' -> token(Kind.OBJ_BEGIN, 1, NIL);
          case '}' -> token(Kind.OBJ_END, 1, NIL);
          case '[' -> token(Kind.ARR_BEGIN, 1, NIL);
          case ']' -> token(Kind.ARR_END, 1, NIL);
          case ':' -> token(Kind.COLON, 1, NIL);
          case ',' -> token(Kind.COMMA, 1, NIL);
          case '"' -> scanString();
          default -> scanLiteral();
        };
    return kind;
  }

  private Kind token(Kind found, int length, Object content) {
    position += length;
    value = content;
    return found;
  }

  private Kind error(String reason) {
    start = position;
    return token(Kind.ERROR, 0, reason);
  }

  private Kind scanLiteral() {
    if (text.startsWith("true", position)) {
      return token(Kind.BOOLEAN, 4, true);
    } else if (text.startsWith("false", position)) {
      return token(Kind.BOOLEAN, 5, false);
    } else if (text.startsWith("null", position)) {
      return token(Kind.NULL, 4, ScriptRun.JSON_NULL);
    }
    boolean numeric = peek(0) == '-' || Character.isDigit(peek(0));
    boolean lenient = settings.decodeInvalidNumbers == JsonSettings.ON;
    if (!numeric && !(lenient && isNonStandardNumber())) {
      return error("invalid token");
    }
    int end = LuaNumbers.endOfNumber(text, position);
    if (end == position || (!lenient && isNonStandardNumber())) {
      return error("invalid number");
    }
    arguments.budget().chargeSteps(end - position);
    return token(Kind.NUMBER, end - position, LuaNumbers.valueOf(text, position, end));
  }

  /** Returns whether the next number starts in a way that C allows but JSON does not. */
  private boolean isNonStandardNumber() {
    int sign = peek(0) == '-' ? 1 : 0;
    return peek(0) == '+'
        || (peek(sign) == '0'
            && ((peek(sign + 1) | 0x20) == 'x' || Character.isDigit(peek(sign + 1))))
        || text.regionMatches(true, position + sign, "inf", 0, 3)
        || text.regionMatches(true, position + sign, "nan", 0, 3);
  }

  private Kind scanString() {
    LuaBuffer unescaped = null;
    int copied = ++position;
    while (peek(0) != '"') {
      if (peek(0) == 0) {
        return error("unexpected end of string");
      } else if (peek(0) != '\\') {
        position++;
        continue;
      }
      arguments.budget().chargeSteps(2);
      unescaped = unescaped == null ? new LuaBuffer(arguments.budget()) : unescaped;
      unescaped.add(text, copied, position);
      int escapeIndex = ESCAPES.indexOf(peek(1));
      if (escapeIndex >= 0) {
        unescaped.add(ESCAPED.charAt(escapeIndex));
        position += 2;
      } else if (peek(1) != 'u') {
        return error("invalid escape code");
      } else if (!scanUnicodeEscape(unescaped)) {
        return error("invalid unicode escape code");
      }
      copied = position;
    }
    return token(
        Kind.STRING,
        1,
        unescaped == null
            ? arguments.machine().chargeForString(text.substring(copied, position))
            : unescaped.add(text, copied, position).finish());
  }

  /**
   * Consumes one Unicode escape, or two that form a surrogate pair, and appends the character as
   * UTF-8. Returns false if the escape is invalid.
   */
  private boolean scanUnicodeEscape(LuaBuffer out) {
    int code = codeUnit(0);
    if (code >= 0 && Character.isSurrogate((char) code)) {
      int low = codeUnit(6);
      if (!Character.isSurrogatePair((char) code, (char) low)) {
        return false;
      }
      code = Character.toCodePoint((char) code, (char) low);
    }
    if (code < 0) {
      return false;
    }
    position += 6 * Character.charCount(code);
    out.add(ScriptText.of(ByteString.copyFromUtf8(Character.toString(code))));
    return true;
  }

  private int codeUnit(int ahead) {
    boolean valid = peek(ahead) == '\\' && peek(ahead + 1) == 'u';
    for (int i = 2; i < 6; i++) {
      valid &= HexFormat.isHexDigit(peek(ahead + i));
    }
    return valid ? HexFormat.fromHexDigits(text, position + ahead + 2, position + ahead + 6) : -1;
  }

  private char peek(int ahead) {
    return position + ahead < text.length() ? text.charAt(position + ahead) : 0;
  }
}
