package dev.flotilla.redis.lua.vm;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/** Adds up the memory that a script can still reach. */
final class LiveMemory {
  /** A shorter string counts each time that it is reached, which is cheaper than remembering it. */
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

  /** Takes a value, an array of values, a frame or compiled code. */
  void reach(@Nullable Object value) {
    if (value == null
        || value == LuaValues.NIL
        || value instanceof Double
        || value instanceof ByteString // an argument, which the job has paid for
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

  /** Charges for looking at so many references. */
  void visit(int references) {
    budget.step(references / 4);
  }

  /** Takes an array that nothing else refers to. */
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
