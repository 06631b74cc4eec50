package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import dev.flotilla.redis.lua.vm.LuaTable;
import java.util.ArrayList;
import java.util.List;

/**
 * Implements the Lua library {@code struct} (binary packing) for Redis scripts, with the native
 * sizes and byte order of x86-64. An instance parses the format string of one call.
 */
final class StructLibrary {
  private static final int MAX_INTEGER_BYTES = 32;

  private final LuaArguments arguments;
  private final String format;
  private int formatIndex;
  private boolean bigEndian;
  private int alignment = 1;

  // The format character and the size of the current field.
  private char option;
  private int size;

  private StructLibrary(LuaArguments arguments) {
    this.arguments = arguments;
    String given = arguments.text(1);
    arguments.budget().chargeSteps(4L * given.length());
    this.format = ScriptText.truncateAtNul(given);
  }

  static LuaTable create(LuaBudget budget) {
    return new LibraryTable(budget)
        .function("pack", a -> new StructLibrary(a).pack())
        .function("unpack", a -> new StructLibrary(a).unpack())
        .function("size", a -> new StructLibrary(a).size())
        .buildReadOnly();
  }

  private Object pack() {
    LuaBuffer packed = new LuaBuffer(arguments.budget());
    int n = 2;
    while (nextField()) {
      packed.addInteger(0, padding(packed.length()), /* bigEndian= */ false);
      switch (option) {
        case 'x' -> packed.add(0);
        case 'f' -> packed.addInteger(Float.floatToIntBits((float) number(n++)), size, bigEndian);
        case 'd' -> packed.addInteger(Double.doubleToLongBits(number(n++)), size, bigEndian);
        case 'c', 's' -> {
          String text = arguments.text(n++);
          arguments.check(text.length() >= size, n, "string too short");
          packed.add(text, 0, size == 0 ? text.length() : size).add(option == 's' ? "\0" : "");
        }
        default -> packed.addInteger(LuaNumbers.truncateUnsigned(number(n++)), size, bigEndian);
      }
    }
    return packed.finish();
  }

  private double number(int n) {
    if (n > arguments.count()) {
      throw arguments.argumentError(n, "number expected, got nil");
    }
    return arguments.number(n);
  }

  private Object unpack() {
    String data = arguments.text(2);
    long position = arguments.longInteger(3, 1) - 1;
    arguments.check(position != -1, 3, "offset must be 1 or greater");
    List<Object> values = new ArrayList<>();
    while (nextField()) {
      position += padding(position);
      if (option == 'c' && size == 0) {
        Double length = values.isEmpty() ? null : arguments.machine().toNumber(values.removeLast());
        if (length == null) {
          throw arguments.error("format 'c0' needs a previous size");
        }
        size = length.intValue();
      }
      arguments.check(
          position >= 0 && size >= 0 && position <= data.length() - size,
          2,
          "data string too short");
      if (values.size() >= ScriptRun.MAX_RESULTS) {
        throw arguments.error("stack overflow (too many results)");
      }
      if (option != 'x') {
        values.add(read(data, (int) position));
      }
      position += size;
    }
    values.add(position + 1.0);
    return values.toArray();
  }

  private Object read(String data, int from) {
    if (option == 'c') {
      return arguments.machine().chargeForString(data.substring(from, from + size));
    }
    if (option == 's') {
      int end = data.indexOf(0, from);
      if (end < 0) {
        arguments.budget().chargeBytesScanned(data.length());
        throw arguments.error("unfinished string in data");
      }
      size = end - from + 1;
      return arguments.machine().chargeForString(data.substring(from, end));
    }
    long bits = LuaBuffer.integerAt(data, from, size, bigEndian);
    int unusedBits = Math.max(0, Long.SIZE - 8 * size);
    return switch (option) {
      case 'f' -> (double) Float.intBitsToFloat((int) bits);
      case 'd' -> Double.longBitsToDouble(bits);
      case 'b', 'h', 'i', 'l' -> (double) (bits << unusedBits >> unusedBits);
      default -> BaseLibrary.unsignedToDouble(bits);
    };
  }

  private Object size() {
    long total = 0;
    while (nextField()) {
      arguments.check(option != 's', 1, "option 's' has no fixed size");
      arguments.check(option != 'c' || size != 0, 1, "option 'c0' has no fixed size");
      total += padding(total) + (long) size;
    }
    return (double) total;
  }

  /**
   * Advances to the next field of the format, applying any byte order and alignment options before
   * it. Returns false at the end of the format.
   */
  private boolean nextField() {
    while (formatIndex < format.length()) {
      option = format.charAt(formatIndex++);
      switch (option) {
        case ' ' -> {}
        case '<', '>' -> bigEndian = option == '>';
        case '!' -> {
          alignment = readCount(Double.BYTES);
          if (Integer.bitCount(alignment) != 1) {
            throw arguments.error("alignment " + alignment + " is not a power of 2");
          }
        }
        default -> {
          size = fieldSize();
          return true;
        }
      }
    }
    return false;
  }

  private int fieldSize() {
    return switch (option) {
      case 's' -> 0;
      case 'b', 'B', 'x' -> 1;
      case 'h', 'H' -> 2;
      case 'f' -> 4;
      case 'l', 'L', 'T', 'd' -> 8;
      case 'c' -> readCount(1);
      case 'i', 'I' -> {
        int bytes = readCount(4);
        if (bytes > MAX_INTEGER_BYTES) {
          throw arguments.error(
              "integral size " + bytes + " is larger than limit of " + MAX_INTEGER_BYTES);
        }
        yield bytes;
      }
      default -> throw arguments.argumentError(1, "invalid format option '" + option + "'");
    };
  }

  private int readCount(int fallback) {
    int from = formatIndex;
    long count = 0;
    while (formatIndex < format.length() && Character.isDigit(format.charAt(formatIndex))) {
      count = 10 * count + format.charAt(formatIndex++) - '0';
      if (count > Integer.MAX_VALUE) {
        throw arguments.error("integral size overflow");
      }
    }
    return formatIndex == from ? fallback : (int) count;
  }

  private int padding(long position) {
    int unit = Math.min(size, alignment);
    return unit == 0 || option == 'c' ? 0 : (int) ((unit - (position & (unit - 1))) & (unit - 1));
  }
}
