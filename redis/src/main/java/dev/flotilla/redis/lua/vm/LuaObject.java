package dev.flotilla.redis.lua.vm;

/** A value that equals only itself: a table, a function, a coroutine or a userdata. */
public abstract class LuaObject {
  /** Stands for the address, and is the same in every repetition of a run. */
  final int id;

  /** The last measurement of memory that has reached it. */
  int measured;

  LuaObject(LuaBudget budget, int bytes) {
    budget.allocate(bytes);
    this.id = budget.nextId();
  }

  abstract String type();

  /** Names the size of this object and the values that it keeps alive. */
  abstract void measure(LiveMemory memory);

  @Override
  public final String toString() {
    String digits = Integer.toHexString(id);
    return type() + ": 0x" + "0".repeat(12 - digits.length()) + digits;
  }
}
