package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaBuiltin;
import dev.flotilla.redis.lua.vm.LuaTable;

/** Builds the read-only table of a library. */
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

  LuaTable frozen() {
    return table.freeze();
  }

  /** The table, for a caller that has more to do with it. */
  LuaTable open() {
    return table;
  }
}
