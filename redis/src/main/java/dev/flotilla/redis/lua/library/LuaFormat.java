package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import java.util.Locale;

/**
 * Implements Lua 5.1's {@code string.format} for Redis scripts. Work is charged to the script's
 * {@link LuaBudget} in steps, each worth about one VM instruction.
 */
final class LuaFormat {
  private final LuaArguments arguments;
  private final String format;
  private final LuaBuffer result;
  private int at;
  private int argument = 1;

  // The following fields describe the current conversion specification.
  private String flags = "";
  private int width;
  private int precision;

  private LuaFormat(LuaArguments arguments) {
    this.arguments = arguments;
    this.format = arguments.text(1);
    this.result = new LuaBuffer(arguments.budget());
  }

  static Object format(LuaArguments arguments) {
    return new LuaFormat(arguments).write();
  }

  private String write() {
    arguments.budget().step(format.length() / 2);
    while (at < format.length()) {
      char c = format.charAt(at++);
      if (c != '%') {
        result.add(c);
      } else if (peek() == '%') {
        result.add(format.charAt(at++));
      } else {
        arguments.check(++argument <= arguments.count(), argument, "no value");
        arguments.budget().step(8);
        readModifiers();
        convert(peek());
        at++;
      }
    }
    return result.finish();
  }

  private void readModifiers() {
    int from = at;
    while ("-+ #0".indexOf(peek()) >= 0) {
      at++;
    }
    if (at - from > 5) {
      throw arguments.error("invalid format (repeated flags)");
    }
    flags = format.substring(from, at);
    width = twoDigits();
    precision = -1;
    if (peek() == '.') {
      at++;
      precision = twoDigits();
    }
    if (Character.isDigit(peek())) {
      throw arguments.error("invalid format (width or precision too long)");
    }
  }

  private int twoDigits() {
    int value = 0;
    for (int i = 0; i < 2 && Character.isDigit(peek()); i++) {
      value = 10 * value + format.charAt(at++) - '0';
    }
    return value;
  }

  private void convert(char conversion) {
    switch (conversion) {
      case 'c' -> {
        char c = (char) (arguments.integer(argument) & 0xff);
        pad("", c == 0 ? "" : String.valueOf(c), false);
      }
      case 'd', 'i' -> {
        long value = arguments.wide(argument);
        integer(sign(value < 0), Long.toUnsignedString(value < 0 ? -value : value));
      }
      case 'u', 'o', 'x', 'X' -> unsigned(conversion);
      case 'e', 'E', 'f', 'g', 'G' -> real(conversion);
      case 'q' -> quote(arguments.text(argument));
      case 's' -> string(arguments.text(argument));
      default ->
          throw arguments.error(
              "invalid option '%" + (conversion == 0 ? "" : conversion) + "' to 'format'");
    }
  }

  private void unsigned(char conversion) {
    long value = LuaNumbers.truncateUnsigned(arguments.number(argument));
    int radix = conversion == 'u' ? 10 : conversion == 'o' ? 8 : 16;
    String digits = Long.toUnsignedString(value, radix);
    boolean marked = has('#') && value != 0;
    integer(
        marked && radix == 16 ? "0" + conversion : "",
        marked && radix == 8 ? "0" + digits : cased(digits, conversion));
  }

  private void integer(String prefix, String digits) {
    String shown = precision == 0 && digits.equals("0") ? "" : digits;
    pad(prefix, "0".repeat(Math.max(0, precision - shown.length())) + shown, precision < 0);
  }

  private void real(char conversion) {
    double value = arguments.number(argument);
    int digits = precision < 0 ? 6 : precision;
    LuaBudget budget = arguments.budget();
    String text =
        switch (conversion) {
          case 'f' -> LuaNumbers.fixed(value, digits, budget);
          case 'e', 'E' -> LuaNumbers.scientific(value, digits, budget);
          default -> LuaNumbers.general(value, Math.max(1, digits), has('#'), budget);
        };
    if (has('#') && Double.isFinite(value) && !text.contains(".")) {
      text = text.contains("e") ? text.replace("e", ".e") : text + ".";
    }
    boolean negative = text.startsWith("-");
    pad(
        sign(negative),
        cased(text.substring(negative ? 1 : 0), conversion),
        Double.isFinite(value));
  }

  /**
   * Formats {@code %s}. As in Lua 5.1, the string is truncated at a zero byte, unless it has at
   * least 100 bytes and no precision is given.
   */
  private void string(String text) {
    if (precision < 0 && text.length() >= 100) {
      result.add(text);
    } else {
      int end = precision < 0 ? text.length() : Math.min(precision, text.length());
      pad("", ScriptText.terminated(text.substring(0, end)), false);
    }
  }

  private void quote(String text) {
    arguments.budget().step(text.length() / 2);
    result.add('"');
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '"', '\\', '\n' -> result.add('\\').add(c);
        case '\r' -> result.add("\\r");
        case 0 -> result.add("\\000");
        default -> result.add(c);
      }
    }
    result.add('"');
  }

  private void pad(String prefix, String body, boolean zerosAllowed) {
    int gap = Math.max(0, width - prefix.length() - body.length());
    if (has('-')) {
      result.add(prefix).add(body).add(" ".repeat(gap));
    } else if (has('0') && zerosAllowed) {
      result.add(prefix).add("0".repeat(gap)).add(body);
    } else {
      result.add(" ".repeat(gap)).add(prefix).add(body);
    }
  }

  private String sign(boolean negative) {
    return negative ? "-" : has('+') ? "+" : has(' ') ? " " : "";
  }

  private static String cased(String text, char conversion) {
    return conversion < 'a' ? text.toUpperCase(Locale.ROOT) : text;
  }

  private boolean has(char flag) {
    return flags.indexOf(flag) >= 0;
  }

  private char peek() {
    return at < format.length() ? format.charAt(at) : 0;
  }
}
