package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaBuiltin;
import dev.flotilla.redis.lua.vm.LuaTable;

/** A builder for the table that holds the functions and constants of a Lua library. */
final class LibraryTable {
  private final LuaBudget budget;
  private final LuaTable table;

  LibraryTable(LuaBudget budget) {
    this.budget = budget;
    this.table = new LuaTable(budget);
  }

  LibraryTable function(String name, LuaBuiltin.Body body) {
    return value(name, new LuaBuiltin(budget, body));
  }

  LibraryTable value(String name, Object value) {
    table.set(name, value);
    return this;
  }

  LuaTable buildReadOnly() {
    return table.freeze();
  }

  /** Returns the table without making it read-only, for callers that modify it further. */
  LuaTable buildMutable() {
    return table;
  }
}
