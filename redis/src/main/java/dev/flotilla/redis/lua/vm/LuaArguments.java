package dev.flotilla.redis.lua.vm;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;

import java.util.Arrays;

/**
 * The arguments of a call to a built-in Lua function. Indexes start at 1, and the accessors apply
 * Lua's type coercions and raise Lua's standard argument errors.
 */
public final class LuaArguments {
  private final LuaMachine machine;
  private final Object[] values;

  LuaArguments(LuaMachine machine, Object[] values) {
    this.machine = machine;
    this.values = values;
  }

  public LuaMachine machine() {
    return machine;
  }

  public LuaBudget budget() {
    return machine.budget();
  }

  public int count() {
    return values.length;
  }

  /** Returns argument {@code n}, or nil if there is none. */
  public Object get(int n) {
    return n <= values.length ? values[n - 1] : NIL;
  }

  public Object[] from(int n) {
    return n > values.length ? LuaValues.NONE : Arrays.copyOfRange(values, n - 1, values.length);
  }

  public Object required(int n) {
    check(n <= values.length, n, "value expected");
    return values[n - 1];
  }

  public String text(int n) {
    String text = machine.toText(get(n));
    if (text == null) {
      throw wrongType(n, "string");
    }
    return text;
  }

  public String text(int n, String fallback) {
    return get(n) == NIL ? fallback : text(n);
  }

  public double number(int n) {
    Double number = machine.toNumber(get(n));
    if (number == null) {
      throw wrongType(n, "number");
    }
    return number;
  }

  public long longInteger(int n) {
    return LuaNumbers.truncate(number(n));
  }

  public long longInteger(int n, long fallback) {
    return get(n) == NIL ? fallback : longInteger(n);
  }

  /** Returns argument {@code n} truncated to its low 32 bits, like a cast in C. */
  public int integer(int n) {
    return (int) longInteger(n);
  }

  public int integer(int n, int fallback) {
    return (int) longInteger(n, fallback);
  }

  public LuaTable table(int n) {
    if (get(n) instanceof LuaTable table) {
      return table;
    }
    throw wrongType(n, "table");
  }

  public LuaFunction function(int n) {
    if (get(n) instanceof LuaFunction function) {
      return function;
    }
    throw wrongType(n, "function");
  }

  public void check(boolean condition, int n, String problem) {
    if (!condition) {
      throw argumentError(n, problem);
    }
  }

  /** Returns an error whose message starts with the source position of the function's caller. */
  public LuaError error(String message) {
    return machine.error(1, message);
  }

  public LuaError wrongType(int n, String expected) {
    String got = n <= values.length ? LuaValues.typeOf(get(n)) : "no value";
    return argumentError(n, expected + " expected, got " + got);
  }

  public LuaError argumentError(int n, String problem) {
    // The variable through which the script called this function.
    LuaVariable called = LuaVariable.calledBy(machine.frameAt(1), budget());
    String name = called == null ? "?" : called.name();
    boolean method = called != null && called.kind().equals("method");
    if (method && n == 1) {
      return error("calling '" + name + "' on bad self (" + problem + ")");
    }
    return error("bad argument #" + (method ? n - 1 : n) + " to '" + name + "' (" + problem + ")");
  }
}
