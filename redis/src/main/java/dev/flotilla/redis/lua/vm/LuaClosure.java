package dev.flotilla.redis.lua.vm;

/** A function written in Lua, together with its upvalues. */
public final class LuaClosure extends LuaFunction {
  /**
   * A variable that closures share. An open upvalue points to a register of a frame. When the
   * variable's block ends, the upvalue is closed and holds the value itself.
   */
  static final class Upvalue {
    Object[] slots;
    int index;

    Upvalue(Object[] slots, int index) {
      this.slots = slots;
      this.index = index;
    }

    static Upvalue of(Object value) {
      return new Upvalue(new Object[] {value}, 0);
    }

    Object get() {
      return slots[index];
    }

    void close() {
      slots = new Object[] {get()};
      index = 0;
    }
  }

  final LuaCode code;
  final Upvalue[] upvalues;

  LuaClosure(LuaBudget budget, LuaCode code, Upvalue[] upvalues) {
    super(budget, shallowBytes(upvalues));
    this.code = code;
    this.upvalues = upvalues;
  }

  /** Returns the main function of a compiled chunk. */
  public static LuaClosure of(LuaBudget budget, LuaCode chunk, LuaTable globals) {
    return new LuaClosure(budget, chunk, new Upvalue[] {Upvalue.of(globals)});
  }

  @Override
  void measure(LiveMemory memory) {
    memory.add(shallowBytes(upvalues));
    memory.chargeReferences(upvalues.length);
    memory.mark(code);
    for (Upvalue upvalue : upvalues) {
      if (upvalue.slots.length == 1) {
        memory.mark(upvalue.get());
      } else {
        // After an error or a yield, an open upvalue may keep all registers of its frame alive.
        memory.mark(upvalue.slots);
      }
    }
  }

  private static int shallowBytes(Upvalue[] upvalues) {
    return 48 + 72 * upvalues.length;
  }
}
