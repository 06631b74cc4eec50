package dev.flotilla.redis.lua.vm;

/** A Lua userdata value that has an identity but no content, such as {@code cjson.null}. */
public final class LuaUserdata extends LuaObject {
  public LuaUserdata(LuaBudget budget) {
    super(budget, 16);
  }

  @Override
  String type() {
    return "userdata";
  }

  @Override
  void measure(LiveMemory memory) {
    memory.add(16);
  }
}
