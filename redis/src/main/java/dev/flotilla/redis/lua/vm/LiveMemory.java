package dev.flotilla.redis.lua.vm;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Measures the memory that a Lua script can still reach, like the mark phase of a tracing garbage
 * collector. The traversal itself is charged to the script's CPU budget.
 */
final class LiveMemory {
  /**
   * The length up to which a string is counted once per reference, which is cheaper than tracking
   * its identity.
   */
  private static final int SHORT_STRING = 64;

  private final LuaBudget budget;
  private final IdentityHashMap<Object, Boolean> seen = new IdentityHashMap<>();
  private final ArrayDeque<Object> pending = new ArrayDeque<>();
  private long bytes;

  LiveMemory(LuaBudget budget) {
    this.budget = budget;
  }

  void add(long size) {
    bytes += size;
  }

  /** Marks a Lua value, an array of values, a frame or compiled code as reachable. */
  void reach(@Nullable Object value) {
    if (value == null
        || value == LuaValues.NIL
        || value instanceof Double
        || value instanceof ByteString // a script argument, accounted for elsewhere
        || value instanceof Boolean) {
      return;
    }
    if (value instanceof String text && text.length() <= SHORT_STRING) {
      bytes += LuaBudget.STRING_BYTES + text.length();
    } else if (value instanceof LuaObject object ? budget.mark(object) : isNew(value)) {
      budget.step(1);
      pending.push(value);
    }
  }

  /** Charges the budget for scanning the given number of references. */
  void visit(int references) {
    budget.step(references / 4);
  }

  /** Counts an array that has no other references, and marks its elements as reachable. */
  void reachAll(Object[] values) {
    visit(values.length);
    bytes += (long) LuaTable.SLOT_BYTES * values.length;
    for (Object value : values) {
      reach(value);
    }
  }

  private boolean isNew(Object value) {
    budget.step(2);
    return seen.put(value, true) == null;
  }

  long total() {
    while (!pending.isEmpty()) {
      switch (pending.pop()) {
        case String text -> bytes += LuaBudget.STRING_BYTES + text.length();
        case LuaObject object -> object.measure(this);
        case LuaFrame frame -> frame.measure(this);
        case LuaCode code -> bytes += code.bytes();
        case Object[] values -> reachAll(values);
        default -> throw new IllegalStateException("not a Lua value");
      }
    }
    return bytes;
  }
}
