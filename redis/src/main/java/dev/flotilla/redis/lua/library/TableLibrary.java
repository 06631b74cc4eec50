package dev.flotilla.redis.lua.library;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;
import static dev.flotilla.redis.lua.vm.LuaValues.NONE;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaFunction;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.lua.vm.LuaValues;

/** Implements the Lua 5.1 library {@code table} for Redis scripts. */
final class TableLibrary {
  private TableLibrary() {}

  static LuaTable create(LuaBudget budget) {
    return new LibraryTable(budget)
        .function("insert", TableLibrary::insert)
        .function("remove", TableLibrary::remove)
        .function("concat", TableLibrary::concat)
        .function("sort", TableLibrary::sort)
        .function("getn", a -> (double) a.table(1).length())
        .function("setn", TableLibrary::setLength)
        .function("maxn", TableLibrary::largestKey)
        .function("foreach", TableLibrary::forEach)
        .function("foreachi", TableLibrary::forEachIndex)
        .buildReadOnly();
  }

  private static Object insert(LuaArguments arguments) {
    LuaTable table = arguments.table(1);
    int end = table.length() + 1;
    if (arguments.count() != 2 && arguments.count() != 3) {
      throw arguments.error("wrong number of arguments to 'insert'");
    }
    int position = arguments.count() == 2 ? end : arguments.integer(2);
    chargeShift(arguments, position, end);
    for (int i = end; i > position; i--) {
      table.set(i, table.get(i - 1));
    }
    table.set(position, arguments.get(arguments.count()));
    return NONE;
  }

  private static Object remove(LuaArguments arguments) {
    LuaTable table = arguments.table(1);
    int end = table.length();
    int position = arguments.integer(2, end);
    if (position < 1 || position > end) {
      return NONE;
    }
    chargeShift(arguments, position, end);
    Object removed = table.get(position);
    for (int i = position; i < end; i++) {
      table.set(i, table.get(i + 1));
    }
    table.set(end, NIL);
    return removed;
  }

  private static void chargeShift(LuaArguments arguments, long from, long to) {
    arguments.budget().chargeSteps(Math.max(0, to - from) / 2);
  }

  private static Object concat(LuaArguments arguments) {
    String separator = arguments.text(2, "");
    LuaTable table = arguments.table(1);
    int last = arguments.get(4) == NIL ? table.length() : arguments.integer(4);
    LuaBuffer joined = new LuaBuffer(arguments.budget());
    for (long i = arguments.integer(3, 1); i <= last; i++) {
      arguments.budget().chargeSteps(2);
      Object item = table.get((int) i);
      String text = arguments.machine().toText(item);
      if (text == null) {
        throw arguments.error(
            "invalid value ("
                + LuaValues.typeOf(item)
                + ") at index "
                + i
                + " in table for 'concat'");
      }
      joined.add(text).add(i < last ? separator : "");
    }
    return joined.finish();
  }

  private static Object setLength(LuaArguments arguments) {
    arguments.table(1);
    throw arguments.error("'setn' is obsolete");
  }

  private static Object largestKey(LuaArguments arguments) {
    LuaTable table = arguments.table(1);
    double largest = 0;
    for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
      if (table.keyAt(at) instanceof Double key) {
        largest = Math.max(largest, key);
      }
    }
    return largest;
  }

  private static Object forEach(LuaArguments arguments) {
    LuaTable table = arguments.table(1);
    LuaFunction action = arguments.function(2);
    for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
      Object result =
          LuaValues.first(arguments.machine().call(action, table.keyAt(at), table.valueAt(at)));
      if (result != NIL) {
        return result;
      }
    }
    return NONE;
  }

  private static Object forEachIndex(LuaArguments arguments) {
    LuaTable table = arguments.table(1);
    LuaFunction action = arguments.function(2);
    for (int i = 1, length = table.length(); i <= length; i++) {
      Object result = LuaValues.first(arguments.machine().call(action, (double) i, table.get(i)));
      if (result != NIL) {
        return result;
      }
    }
    return NONE;
  }

  private static Object sort(LuaArguments arguments) {
    LuaTable table = arguments.table(1);
    Object comparator = arguments.get(2) == NIL ? NIL : arguments.function(2);
    new QuickSort(arguments, table, comparator).sort(1, table.length());
    return NONE;
  }

  /** A median-of-three quicksort, which leaves equal items in the same order as Redis does. */
  private record QuickSort(LuaArguments arguments, LuaTable table, Object comparator) {
    void sort(int first, int last) {
      int low = first;
      int high = last;
      while (low < high) {
        int middle = (low + high) >>> 1;
        swapIfLess(high, low);
        if (high - low > 1 && !swapIfLess(middle, low)) {
          swapIfLess(high, middle);
        }
        if (high - low <= 2) {
          return;
        }
        int split = partition(low, middle, high);
        // Recursing only into the smaller partition bounds the stack depth.
        if (split - low < high - split) {
          sort(low, split - 1);
          low = split + 1;
        } else {
          sort(split + 1, high);
          high = split - 1;
        }
      }
    }

    private int partition(int low, int middle, int high) {
      Object pivot = table.get(middle);
      swap(middle, high - 1);
      int left = low;
      int right = high - 1;
      while (true) {
        while (less(table.get(++left), pivot)) {
          requireValidOrder(left <= high);
        }
        while (less(pivot, table.get(--right))) {
          requireValidOrder(right >= low);
        }
        if (right < left) {
          swap(high - 1, left);
          return left;
        }
        swap(left, right);
      }
    }

    private void requireValidOrder(boolean inRange) {
      if (!inRange) {
        throw arguments.error("invalid order function for sorting");
      }
    }

    private boolean swapIfLess(int a, int b) {
      boolean less = less(table.get(a), table.get(b));
      if (less) {
        swap(a, b);
      }
      return less;
    }

    private void swap(int a, int b) {
      Object temp = table.get(a);
      table.set(a, table.get(b));
      table.set(b, temp);
    }

    private boolean less(Object a, Object b) {
      arguments.budget().chargeSteps(2);
      return comparator == NIL
          ? arguments.machine().operators().less(a, b)
          : LuaValues.isTrue(LuaValues.first(arguments.machine().call(comparator, a, b)));
    }
  }
}
