package dev.flotilla.redis.lua.vm;

/** A function, written in Lua or in Java. */
public abstract sealed class LuaFunction extends LuaObject permits LuaClosure, LuaBuiltin {
  LuaFunction(LuaBudget budget, int bytes) {
    super(budget, bytes);
  }

  @Override
  final String type() {
    return "function";
  }
}
