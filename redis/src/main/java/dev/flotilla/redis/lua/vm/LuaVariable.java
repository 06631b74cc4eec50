package dev.flotilla.redis.lua.vm;

import org.jspecify.annotations.Nullable;
import org.luaj.vm2.Lua;

/**
 * The Lua variable that a value came from, recovered from the bytecode for use in error messages.
 * Its {@code kind} is "local", "global", "field", "upvalue" or "method".
 */
record LuaVariable(String kind, String name) {
  /** Operands number the registers first, then constants (from {@code BITRK}), then upvalues. */
  static final int FIRST_UPVALUE = 2 * Lua.BITRK;

  /** An operand that has no name. */
  static final int UNNAMED = Lua.BITRK;

  /** Returns the variable behind an operand of the current instruction, or null if unknown. */
  static @Nullable LuaVariable of(@Nullable LuaFrame frame, int operand, LuaBudget budget) {
    if (frame == null || !(frame.function instanceof LuaClosure closure)) {
      return null;
    }
    LuaCode code = closure.code;
    if (operand >= FIRST_UPVALUE) {
      return upvalue(code, operand - FIRST_UPVALUE);
    }
    return operand >= UNNAMED ? null : inRegister(code, frame.pc - 1, operand, budget);
  }

  /** Returns the variable of the function that the frame is calling, or null if unknown. */
  static @Nullable LuaVariable calledBy(@Nullable LuaFrame frame, LuaBudget budget) {
    if (frame == null || !(frame.function instanceof LuaClosure closure)) {
      return null;
    }
    int call = closure.code.instructions()[frame.pc - 1];
    return switch (LuaCode.opcode(call)) {
      case Lua.OP_CALL, Lua.OP_TAILCALL, Lua.OP_TFORCALL -> of(frame, LuaCode.a(call), budget);
      default -> null;
    };
  }

  private static @Nullable LuaVariable inRegister(
      LuaCode code, int pc, int register, LuaBudget budget) {
    budget.chargeSteps((pc + code.locals().length) / 2);
    int active = 0;
    for (LuaCode.Local local : code.locals()) {
      if (local.from() <= pc && pc < local.until() && active++ == register) {
        return new LuaVariable("local", local.name());
      }
    }
    int at = lastWrite(code, pc, register);
    if (at < 0) {
      return null;
    }
    int write = code.instructions()[at];
    int b = LuaCode.b(write);
    return switch (LuaCode.opcode(write)) {
      case Lua.OP_MOVE -> b < LuaCode.a(write) ? inRegister(code, pc, b, budget) : null;
      case Lua.OP_GETUPVAL -> upvalue(code, b);
      case Lua.OP_GETTABUP ->
          fromTableAccess(code.captures()[b].isGlobals() ? "global" : "field", code, at);
      case Lua.OP_GETTABLE -> fromTableAccess("field", code, at);
      case Lua.OP_SELF -> fromTableAccess("method", code, at);
      default -> null;
    };
  }

  private static LuaVariable upvalue(LuaCode code, int index) {
    return new LuaVariable("upvalue", code.captures()[index].name());
  }

  private static LuaVariable fromTableAccess(String kind, LuaCode code, int pc) {
    int key = LuaCode.c(code.instructions()[pc]) - Lua.BITRK;
    return new LuaVariable(
        kind, key >= 0 && code.constants()[key] instanceof String name ? name : "?");
  }

  /**
   * Returns the index of the last instruction before {@code end} that sets the register, assuming
   * that forward jumps are taken, or -1 if there is none.
   */
  private static int lastWrite(LuaCode code, int end, int register) {
    int last = -1;
    for (int pc = 0; pc < end; pc++) {
      int instruction = code.instructions()[pc];
      int a = LuaCode.a(instruction);
      boolean writes =
          switch (LuaCode.opcode(instruction)) {
            case Lua.OP_JMP -> {
              int jump = LuaCode.jumpOffset(instruction);
              pc += jump > 0 && pc + jump < end ? jump : 0;
              yield false;
            }
            case Lua.OP_SETLIST -> {
              pc += LuaCode.c(instruction) == 0 ? 1 : 0;
              yield false;
            }
            case Lua.OP_LOADNIL -> a <= register && register <= a + LuaCode.b(instruction);
            case Lua.OP_CALL, Lua.OP_TAILCALL, Lua.OP_VARARG -> register >= a;
            case Lua.OP_SETTABUP, Lua.OP_SETTABLE, Lua.OP_SETUPVAL, Lua.OP_RETURN -> false;
            case Lua.OP_EQ, Lua.OP_LT, Lua.OP_LE -> false;
            default -> a == register;
          };
      last = writes ? pc : last;
    }
    return last;
  }
}
