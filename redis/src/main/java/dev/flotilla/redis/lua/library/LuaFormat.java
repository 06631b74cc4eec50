package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import java.util.Locale;

/** Implements Lua 5.1's {@code string.format} for Redis scripts. */
final class LuaFormat {
  private final LuaArguments arguments;
  private final String format;
  private final LuaBuffer result;
  private int position;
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
    arguments.budget().chargeSteps(format.length() / 2);
    while (position < format.length()) {
      char c = format.charAt(position++);
      if (c != '%') {
        result.add(c);
      } else if (peek() == '%') {
        result.add(format.charAt(position++));
      } else {
        arguments.check(++argument <= arguments.count(), argument, "no value");
        arguments.budget().chargeSteps(8);
        readModifiers();
        convert(peek());
        position++;
      }
    }
    return result.finish();
  }

  private void readModifiers() {
    int from = position;
    while ("-+ #0".indexOf(peek()) >= 0) {
      position++;
    }
    if (position - from > 5) {
      throw arguments.error("invalid format (repeated flags)");
    }
    flags = format.substring(from, position);
    width = readUpToTwoDigits();
    precision = -1;
    if (peek() == '.') {
      position++;
      precision = readUpToTwoDigits();
    }
    if (Character.isDigit(peek())) {
      throw arguments.error("invalid format (width or precision too long)");
    }
  }

  private int readUpToTwoDigits() {
    int value = 0;
    for (int i = 0; i < 2 && Character.isDigit(peek()); i++) {
      value = 10 * value + format.charAt(position++) - '0';
    }
    return value;
  }

  private void convert(char conversion) {
    switch (conversion) {
      case 'c' -> {
        char c = (char) (arguments.integer(argument) & 0xff);
        pad("", c == 0 ? "" : String.valueOf(c), /* zerosAllowed= */ false);
      }
      case 'd', 'i' -> {
        long value = arguments.longInteger(argument);
        formatInteger(sign(value < 0), Long.toUnsignedString(value < 0 ? -value : value));
      }
      case 'u', 'o', 'x', 'X' -> formatUnsigned(conversion);
      case 'e', 'E', 'f', 'g', 'G' -> formatFloat(conversion);
      case 'q' -> quote(arguments.text(argument));
      case 's' -> formatString(arguments.text(argument));
      default ->
          throw arguments.error(
              "invalid option '%" + (conversion == 0 ? "" : conversion) + "' to 'format'");
    }
  }

  private void formatUnsigned(char conversion) {
    long value = LuaNumbers.truncateUnsigned(arguments.number(argument));
    int radix = conversion == 'u' ? 10 : conversion == 'o' ? 8 : 16;
    String digits = Long.toUnsignedString(value, radix);
    boolean alternateForm = hasFlag('#') && value != 0;
    formatInteger(
        alternateForm && radix == 16 ? "0" + conversion : "",
        alternateForm && radix == 8 ? "0" + digits : applyCase(digits, conversion));
  }

  private void formatInteger(String prefix, String digits) {
    String shown = precision == 0 && digits.equals("0") ? "" : digits;
    pad(prefix, "0".repeat(Math.max(0, precision - shown.length())) + shown, precision < 0);
  }

  private void formatFloat(char conversion) {
    double value = arguments.number(argument);
    int digits = precision < 0 ? 6 : precision;
    LuaBudget budget = arguments.budget();
    String text =
        switch (conversion) {
          case 'f' -> LuaNumbers.formatFixed(value, digits, budget);
          case 'e', 'E' -> LuaNumbers.formatScientific(value, digits, budget);
          default -> LuaNumbers.formatGeneral(value, Math.max(1, digits), hasFlag('#'), budget);
        };
    if (hasFlag('#') && Double.isFinite(value) && !text.contains(".")) {
      text = text.contains("e") ? text.replace("e", ".e") : text + ".";
    }
    boolean negative = text.startsWith("-");
    pad(
        sign(negative),
        applyCase(text.substring(negative ? 1 : 0), conversion),
        Double.isFinite(value));
  }

  /**
   * Formats {@code %s}. As in Lua 5.1, the string is truncated at a zero byte, unless it has at
   * least 100 bytes and no precision is given.
   */
  private void formatString(String text) {
    if (precision < 0 && text.length() >= 100) {
      result.add(text);
    } else {
      int end = precision < 0 ? text.length() : Math.min(precision, text.length());
      pad("", ScriptText.truncateAtNul(text.substring(0, end)), /* zerosAllowed= */ false);
    }
  }

  private void quote(String text) {
    arguments.budget().chargeSteps(text.length() / 2);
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
    if (hasFlag('-')) {
      result.add(prefix).add(body).add(" ".repeat(gap));
    } else if (hasFlag('0') && zerosAllowed) {
      result.add(prefix).add("0".repeat(gap)).add(body);
    } else {
      result.add(" ".repeat(gap)).add(prefix).add(body);
    }
  }

  private String sign(boolean negative) {
    return negative ? "-" : hasFlag('+') ? "+" : hasFlag(' ') ? " " : "";
  }

  private static String applyCase(String text, char conversion) {
    return conversion < 'a' ? text.toUpperCase(Locale.ROOT) : text;
  }

  private boolean hasFlag(char flag) {
    return flags.indexOf(flag) >= 0;
  }

  private char peek() {
    return position < format.length() ? format.charAt(position) : 0;
  }
}
