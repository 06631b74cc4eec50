package dev.flotilla.redis.lua.vm;

/** The base class of the Lua values that are compared by identity, such as tables. */
public abstract class LuaObject {
  /** A substitute for the object's address, which is the same in every run of a script. */
  final int id;

  /** The number of the last {@link LiveMemory} measurement that has marked this object. */
  int lastMeasurement;

  LuaObject(LuaBudget budget, int bytes) {
    budget.allocate(bytes);
    this.id = budget.nextId();
  }

  abstract String type();

  /** Reports this object's size, and the values that it references, to a measurement. */
  abstract void measure(LiveMemory memory);

  @Override
  public final String toString() {
    String digits = Integer.toHexString(id);
    return type() + ": 0x" + "0".repeat(12 - digits.length()) + digits;
  }
}
