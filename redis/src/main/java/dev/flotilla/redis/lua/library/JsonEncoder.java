package dev.flotilla.redis.lua.library;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaError;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.lua.vm.LuaValues;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;

/** Implements {@code cjson.encode} for Redis scripts, without recursion. */
final class JsonEncoder {
  private static final String ESCAPED = "\"\\/\b\f\n\r\t";
  private static final String ESCAPES = "\"\\/bfnrt";

  private final LuaArguments arguments;
  private final JsonSettings settings;
  private final LuaBuffer out;

  /** The partially written tables, innermost last. Recursion could overflow the stack. */
  private final Deque<OpenTable> openTables = new ArrayDeque<>();

  private static final class OpenTable {
    final LuaTable table;

    /** The array length, or 0 if the table is encoded as an object. */
    final int length;

    /** The number of array items written or, for an object, the next table position. */
    int position;

    OpenTable(LuaTable table, int length) {
      this.table = table;
      this.length = length;
    }
  }

  private JsonEncoder(LuaArguments arguments, JsonSettings settings) {
    this.arguments = arguments;
    this.settings = settings;
    this.out = new LuaBuffer(arguments.budget());
  }

  static String encode(LuaArguments arguments, JsonSettings settings) {
    JsonEncoder encoder = new JsonEncoder(arguments, settings);
    encoder.write(arguments.get(1));
    while (!encoder.openTables.isEmpty()) {
      encoder.continueTable(encoder.openTables.getLast());
    }
    return encoder.out.finish();
  }

  private void write(Object value) {
    arguments.budget().chargeSteps(3);
    switch (value) {
      case String text -> writeString(text);
      case Double number -> writeNumber(number);
      case Boolean flag -> out.add(flag.toString());
      case LuaTable table -> beginTable(table);
      default -> {
        if (value != NIL && value != ScriptRun.JSON_NULL) {
          throw serializationError(value, "type not supported");
        }
        out.add("null");
      }
    }
  }

  private void beginTable(LuaTable table) {
    int depth = openTables.size() + 1;
    if (depth > Math.min(settings.maxEncodeDepth, JsonSettings.MAX_DEPTH)) {
      throw arguments.error("Cannot serialise, excessive nesting (" + depth + ")");
    }
    int length = arrayLength(table);
    out.add(length > 0 ? '[' : '{');
    openTables.add(new OpenTable(table, length));
  }

  /** Writes the next item of a partially written table, or its closing bracket. */
  private void continueTable(OpenTable current) {
    boolean isArray = current.length > 0;
    int position = isArray ? current.position : current.table.nextPosition(current.position);
    if (isArray ? position == current.length : position < 0) {
      out.add(isArray ? ']' : '}');
      openTables.removeLast();
      return;
    }
    out.add(current.position == 0 ? "" : ",");
    current.position = position + 1;
    if (!isArray) {
      writeKey(current.table.keyAt(position));
    }
    write(isArray ? current.table.get(position + 1) : current.table.valueAt(position));
  }

  private void writeKey(Object key) {
    switch (key) {
      case String text -> writeString(text);
      case Double number -> {
        out.add('"');
        writeNumber(number);
        out.add('"');
      }
      default -> throw serializationError(key, "table key must be a number or string");
    }
    out.add(':');
  }

  /** Returns the table's largest index, or 0 if the table must be encoded as an object. */
  private int arrayLength(LuaTable table) {
    int largest = 0;
    long items = 0;
    for (int position = table.nextPosition(0);
        position >= 0;
        position = table.nextPosition(position + 1)) {
      if (!(table.keyAt(position) instanceof Double key && key >= 1 && key == key.intValue())) {
        return 0;
      }
      largest = Math.max(largest, key.intValue());
      items++;
    }
    if (settings.sparseRatio == 0
        || largest <= items * settings.sparseRatio
        || largest <= settings.sparseSafeLength) {
      return largest;
    }
    if (settings.encodeSparseAsObject == JsonSettings.OFF) {
      throw serializationError(table, "excessively sparse array");
    }
    return 0;
  }

  /** Writes a number, and treats NaN and infinities as {@code encodeInvalidNumbers} says. */
  private void writeNumber(Double number) {
    if (!Double.isFinite(number) && settings.encodeInvalidNumbers == JsonSettings.OFF) {
      throw serializationError(number, "must not be NaN or Inf");
    } else if (!Double.isFinite(number) && settings.encodeInvalidNumbers != JsonSettings.ON) {
      out.add("null");
    } else {
      out.add(
          number.isNaN()
              ? "nan"
              : LuaNumbers.formatGeneral(number, settings.precision, arguments.budget()));
    }
  }

  private void writeString(String text) {
    arguments.budget().chargeSteps(text.length() / 4);
    out.add('"');
    int copied = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c == '"' || c == '\\' || c == '/' || c == 127) {
        arguments.budget().chargeSteps(2);
        out.add(text, copied, i).add('\\');
        int escapeIndex = ESCAPED.indexOf(c);
        if (escapeIndex >= 0) {
          out.add(ESCAPES.charAt(escapeIndex));
        } else {
          out.add('u').add(HexFormat.of().toHexDigits(c));
        }
        copied = i + 1;
      }
    }
    out.add(text, copied, text.length()).add('"');
  }

  private LuaError serializationError(Object value, String reason) {
    return arguments.error("Cannot serialise " + LuaValues.typeOf(value) + ": " + reason);
  }
}
