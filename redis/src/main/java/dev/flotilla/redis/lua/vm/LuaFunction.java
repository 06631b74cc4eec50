package dev.flotilla.redis.lua.vm;

/** A Lua function value: a closure written in Lua, or a built-in function written in Java. */
public abstract sealed class LuaFunction extends LuaObject permits LuaClosure, LuaBuiltin {
  LuaFunction(LuaBudget budget, int bytes) {
    super(budget, bytes);
  }

  @Override
  final String type() {
    return "function";
  }
}
