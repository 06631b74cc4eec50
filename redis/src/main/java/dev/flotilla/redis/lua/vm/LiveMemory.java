package dev.flotilla.redis.lua.vm;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Measures the memory that a Lua script can still reach, like the mark phase of a tracing garbage
 * collector. The traversal itself is charged to the script's {@link LuaBudget}.
 */
final class LiveMemory {
  /** Up to this length, counting a string per reference is cheaper than tracking its identity. */
  private static final int MAX_SHORT_STRING_LENGTH = 64;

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
  void mark(@Nullable Object value) {
    if (value == null
        || value == LuaValues.NIL
        || value instanceof Double
        || value instanceof ByteString // a script argument, charged when it is read
        || value instanceof Boolean) {
      return;
    }
    if (value instanceof String text && text.length() <= MAX_SHORT_STRING_LENGTH) {
      bytes += LuaBudget.STRING_OVERHEAD_BYTES + text.length();
    } else if (value instanceof LuaObject object ? budget.mark(object) : isNew(value)) {
      budget.chargeSteps(1);
      pending.push(value);
    }
  }

  /** Charges the budget for scanning the given number of references. */
  void chargeReferences(int references) {
    budget.chargeSteps(references / 4);
  }

  /** Counts an array that has no other references, and marks its elements as reachable. */
  void markAll(Object[] values) {
    chargeReferences(values.length);
    bytes += (long) LuaTable.SLOT_BYTES * values.length;
    for (Object value : values) {
      mark(value);
    }
  }

  private boolean isNew(Object value) {
    budget.chargeSteps(2);
    return seen.put(value, true) == null;
  }

  long total() {
    while (!pending.isEmpty()) {
      switch (pending.pop()) {
        case String text -> bytes += LuaBudget.STRING_OVERHEAD_BYTES + text.length();
        case LuaObject object -> object.measure(this);
        case LuaFrame frame -> frame.measure(this);
        case LuaCode code -> bytes += code.bytes();
        case Object[] values -> markAll(values);
        default -> throw new IllegalStateException("not a Lua value");
      }
    }
    return bytes;
  }
}
