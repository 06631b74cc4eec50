package dev.flotilla.redis.lua.library;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.lua.vm.ScriptLimitException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** Implements the Lua library {@code cmsgpack} (MessagePack encoding) for Redis scripts. */
final class MessagePackLibrary {
  /** The nesting depth beyond which a table is packed as nil, which also terminates cycles. */
  private static final int MAX_PACKED_DEPTH = 16;

  private static final int MAX_UNPACKED_DEPTH = 1000;

  private MessagePackLibrary() {}

  static LuaTable create(LuaBudget budget) {
    return new LibraryTable(budget)
        .function("pack", MessagePackLibrary::pack)
        .function("unpack", a -> unpack(a, 0, 0))
        .function("unpack_one", a -> unpack(a, 1, a.integer(2, 0)))
        .function("unpack_limit", a -> unpack(a, a.integer(2), a.integer(3, 0)))
        .value("_NAME", "cmsgpack")
        .value("_VERSION", "lua-cmsgpack 0.4.0")
        .buildReadOnly();
  }

  private static Object pack(LuaArguments arguments) {
    arguments.check(arguments.count() > 0, 0, "MessagePack pack needs input.");
    Packer packer = new Packer(arguments.budget(), new LuaBuffer(arguments.budget()));
    for (int n = 1; n <= arguments.count(); n++) {
      packer.write(arguments.get(n), 0);
    }
    return packer.out.finish();
  }

  /** Decodes up to {@code limit} values from byte {@code offset}, or all if both are 0. */
  private static Object unpack(LuaArguments arguments, int limit, int offset) {
    String data = arguments.text(1);
    if (offset < 0 || limit < 0) {
      throw arguments.error(
          "Invalid request to unpack with offset of %s and limit of %s."
              .formatted(offset, data.length()));
    }
    if (offset > data.length()) {
      throw arguments.error(
          "Start offset " + offset + " greater than input length " + data.length() + ".");
    }
    boolean all = limit == 0 && offset == 0;
    Unpacker unpacker = new Unpacker(arguments, data, offset);
    List<Object> values = new ArrayList<>();
    while (unpacker.position < data.length() && (all || values.size() < limit)) {
      if (values.size() == ScriptRun.MAX_RESULTS) {
        throw arguments.error(
            "stack overflow (too many return values at once; use unpack_one or unpack_limit"
                + " instead.)");
      }
      values.add(unpacker.read());
    }
    if (!all) {
      values.addFirst(unpacker.position == data.length() ? -1.0 : (double) unpacker.position);
    }
    return values.toArray();
  }

  /** Encodes Lua values. */
  private record Packer(LuaBudget budget, LuaBuffer out) {
    void write(Object value, int depth) {
      budget.chargeSteps(2);
      switch (value) {
        case Boolean flag -> out.add(flag ? 0xc3 : 0xc2);
        case Double number -> number(number);
        case String text -> string(text);
        case LuaTable table when depth < MAX_PACKED_DEPTH -> table(table, depth + 1);
        default -> out.add(0xc0);
      }
    }

    private void number(double number) {
      long whole = LuaNumbers.truncate(number);
      if (whole != number) {
        if ((float) number == number) {
          out.add(0xca).addInteger(Float.floatToIntBits((float) number), 4, /* bigEndian= */ true);
        } else {
          out.add(0xcb).addInteger(Double.doubleToLongBits(number), 8, /* bigEndian= */ true);
        }
      } else if (whole >= -32 && whole <= 127) {
        out.add((int) whole);
      } else {
        long magnitude = whole < 0 ? ~whole << 1 : whole;
        int log2Size = 0;
        while (log2Size < 3 && magnitude >>> (8 << log2Size) != 0) {
          log2Size++;
        }
        out.add((whole < 0 ? 0xd0 : 0xcc) + log2Size)
            .addInteger(whole, 1 << log2Size, /* bigEndian= */ true);
      }
    }

    private void string(String text) {
      if (text.length() < 32) {
        out.add(0xa0 | text.length());
      } else if (text.length() < 256) {
        out.add(0xd9).add(text.length());
      } else {
        longHeader(0xda, text.length());
      }
      out.add(text);
    }

    private void table(LuaTable table, int depth) {
      int count = 0;
      double largest = 0;
      for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
        count++;
        largest =
            table.keyAt(at) instanceof Double key && key >= 1 && key == Math.rint(key)
                ? Math.max(largest, key)
                : Double.POSITIVE_INFINITY;
      }
      boolean array = largest == count;
      if (count < 16) {
        out.add((array ? 0x90 : 0x80) | count);
      } else {
        longHeader(array ? 0xdc : 0xde, count);
      }
      if (array) {
        for (int i = 1; i <= count; i++) {
          write(table.get(i), depth);
        }
        return;
      }
      for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
        write(table.keyAt(at), depth);
        write(table.valueAt(at), depth);
      }
    }

    private void longHeader(int tag, int length) {
      boolean wide = length > 0xffff;
      out.add(wide ? tag + 1 : tag).addInteger(length, wide ? 4 : 2, /* bigEndian= */ true);
    }
  }

  private static final class Unpacker {
    private final LuaArguments arguments;
    private final String data;
    private final Deque<OpenTable> openTables = new ArrayDeque<>();
    private int position;

    Unpacker(LuaArguments arguments, String data, int position) {
      this.arguments = arguments;
      this.data = data;
      this.position = position;
    }

    /** Reads one complete value, without recursion, which could overflow the stack. */
    Object read() {
      Object result = beginValue();
      while (!openTables.isEmpty()) {
        OpenTable current = openTables.getLast();
        if (current.itemsRead == current.itemCount) {
          openTables.removeLast();
        } else if (!current.isMap) {
          current.table.set((int) ++current.itemsRead, beginValue());
        } else if (current.itemsRead++ % 2 == 0) {
          current.key = beginValue();
        } else {
          Object value = beginValue();
          current.table.set(arguments.machine().operators().checkKey(current.key), value);
        }
      }
      return result;
    }

    /**
     * Starts reading the next value. An array or map is returned as an empty table, and pushed onto
     * the stack to be filled later.
     */
    private Object beginValue() {
      arguments.budget().chargeSteps(3);
      if (openTables.size() > MAX_UNPACKED_DEPTH) {
        throw new ScriptLimitException(MAX_UNPACKED_DEPTH + " levels in MessagePack");
      }
      int tag = (int) integer(1);
      if (tag < 0x80 || tag >= 0xe0) {
        return (double) (byte) tag;
      } else if (tag < 0x90) {
        return table(tag & 0xf, /* isMap= */ true);
      } else if (tag < 0xa0) {
        return table(tag & 0xf, /* isMap= */ false);
      } else if (tag < 0xc0) {
        return string(tag & 0x1f);
      }
      return switch (tag) {
        case 0xc0 -> NIL;
        case 0xc2, 0xc3 -> tag == 0xc3;
        case 0xca -> (double) Float.intBitsToFloat((int) integer(4));
        case 0xcb -> Double.longBitsToDouble(integer(8));
        case 0xcc, 0xcd, 0xce, 0xcf -> (double) integer(1 << (tag - 0xcc));
        case 0xd0 -> (double) (byte) integer(1);
        case 0xd1 -> (double) (short) integer(2);
        case 0xd2 -> (double) (int) integer(4);
        case 0xd3 -> (double) integer(8);
        case 0xd9, 0xda, 0xdb -> string(integer(1 << (tag - 0xd9)));
        case 0xdc, 0xdd -> table(integer(2 << (tag - 0xdc)), /* isMap= */ false);
        case 0xde, 0xdf -> table(integer(2 << (tag - 0xde)), /* isMap= */ true);
        default -> throw arguments.error("Bad data format in input.");
      };
    }

    private LuaTable table(long length, boolean isMap) {
      LuaTable table = new LuaTable(arguments.budget());
      openTables.add(new OpenTable(table, isMap, isMap ? 2 * length : length));
      return table;
    }

    private String string(long length) {
      int from = take(length);
      return arguments.machine().chargeForString(data.substring(from, position));
    }

    private long integer(int size) {
      return LuaBuffer.integerAt(data, take(size), size, /* bigEndian= */ true);
    }

    private int take(long length) {
      if (length > data.length() - position) {
        throw arguments.error("Missing bytes in input.");
      }
      position += (int) length;
      return position - (int) length;
    }
  }

  /** A table that is being unpacked. In a map, keys and values each count as one item. */
  private static final class OpenTable {
    final LuaTable table;
    final boolean isMap;
    final long itemCount;
    long itemsRead;
    Object key = NIL;

    OpenTable(LuaTable table, boolean isMap, long itemCount) {
      this.table = table;
      this.isMap = isMap;
      this.itemCount = itemCount;
    }
  }
}
