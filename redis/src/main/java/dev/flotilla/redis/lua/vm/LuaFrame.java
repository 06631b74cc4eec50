package dev.flotilla.redis.lua.vm;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;
import static dev.flotilla.redis.lua.vm.LuaValues.NONE;

import dev.flotilla.redis.lua.vm.LuaClosure.Upvalue;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The activation record of a call to a Lua function or a built-in function. */
final class LuaFrame {
  static final int SHALLOW_BYTES = 80;

  final LuaFunction function;

  /** The registers of a Lua function, or the arguments of a builtin. */
  final Object[] registers;

  @Nullable LuaFrame caller;
  int depth;
  Object[] varargs = NONE;

  /** The index of the next instruction. */
  int pc;

  /** Whether the results are returned to Java code rather than to a calling Lua frame. */
  boolean returnsToJava;

  /** The values that a call or {@code ...} has produced for the next instruction to consume. */
  private Object[] multiResults = NONE;

  private int multiResultsRegister;
  private @Nullable Upvalue @Nullable [] openUpvalues;

  LuaFrame(LuaFunction function, Object[] registers) {
    this.function = function;
    this.registers = registers;
  }

  /**
   * Stores {@code count} results in consecutive registers. A negative count instead saves all
   * results for the next instruction.
   */
  void store(Object results, int register, int count) {
    if (count == 1) {
      registers[register] = LuaValues.first(results);
    } else if (count < 0) {
      multiResults = LuaValues.toArray(results);
      multiResultsRegister = register;
    } else if (count > 0) {
      Object[] all = LuaValues.toArray(results);
      for (int i = 0; i < count; i++) {
        registers[register + i] = i < all.length ? all[i] : NIL;
      }
    }
  }

  /** Stores the results of the call that this frame waits for. */
  void receive(Object results) {
    int call = ((LuaClosure) function).code.instructions()[pc - 1];
    store(results, LuaCode.a(call), LuaCode.c(call) - 1);
  }

  /**
   * Returns the values of {@code count} consecutive registers. A negative count returns the
   * registers up to the results that {@link #store} saved, followed by all of those results.
   */
  Object[] take(int register, int count, LuaBudget budget) {
    if (count >= 0) {
      budget.chargeSteps(count / 16);
      return count == 0 ? NONE : Arrays.copyOfRange(registers, register, register + count);
    }
    budget.chargeSteps(multiResults.length / 16);
    int fixed = multiResultsRegister - register;
    Object[] all = new Object[fixed + multiResults.length];
    System.arraycopy(registers, register, all, 0, fixed);
    System.arraycopy(multiResults, 0, all, fixed, multiResults.length);
    multiResults = NONE;
    return all;
  }

  Upvalue capture(int register) {
    if (openUpvalues == null) {
      openUpvalues = new Upvalue[registers.length];
    }
    Upvalue upvalue = openUpvalues[register];
    if (upvalue == null) {
      upvalue = new Upvalue(registers, register);
      openUpvalues[register] = upvalue;
    }
    return upvalue;
  }

  void closeUpvalues(int from) {
    if (openUpvalues == null) {
      return;
    }
    for (int i = from; i < openUpvalues.length; i++) {
      Upvalue upvalue = openUpvalues[i];
      if (upvalue != null) {
        upvalue.close();
        openUpvalues[i] = null;
      }
    }
  }

  void measure(LiveMemory memory) {
    memory.add(SHALLOW_BYTES);
    memory.mark(function);
    memory.mark(registers);
    memory.mark(varargs);
    memory.mark(multiResults);
    memory.mark(caller);
  }
}
