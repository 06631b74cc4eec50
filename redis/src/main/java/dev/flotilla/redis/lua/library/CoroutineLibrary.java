package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaBuiltin;
import dev.flotilla.redis.lua.vm.LuaClosure;
import dev.flotilla.redis.lua.vm.LuaCoroutine;
import dev.flotilla.redis.lua.vm.LuaError;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.lua.vm.LuaValues;

/** Implements Lua 5.1's coroutine library for Redis scripts. */
final class CoroutineLibrary {
  private CoroutineLibrary() {}

  static LuaTable create(LuaBudget budget) {
    return new LibraryTable(budget)
        .function("create", CoroutineLibrary::newCoroutine)
        .function("resume", CoroutineLibrary::resume)
        .function("yield", a -> LuaCoroutine.suspend(a.machine(), a.from(1)))
        .function("status", a -> coroutineArgument(a).status(a.machine()))
        .function("running", a -> LuaCoroutine.running(a.machine()))
        .function("wrap", CoroutineLibrary::wrap)
        .buildReadOnly();
  }

  private static LuaCoroutine newCoroutine(LuaArguments arguments) {
    if (arguments.get(1) instanceof LuaClosure body) {
      return new LuaCoroutine(arguments.budget(), body);
    }
    throw arguments.argumentError(1, "Lua function expected");
  }

  private static LuaCoroutine coroutineArgument(LuaArguments arguments) {
    if (arguments.get(1) instanceof LuaCoroutine coroutine) {
      return coroutine;
    }
    throw arguments.argumentError(1, "coroutine expected");
  }

  private static Object resume(LuaArguments arguments) {
    Object results = coroutineArgument(arguments).resume(arguments.machine(), arguments.from(2));
    return results instanceof LuaError error
        ? new Object[] {false, error.value()}
        : LuaValues.prepend(true, results);
  }

  private static Object wrap(LuaArguments arguments) {
    LuaCoroutine coroutine = newCoroutine(arguments);
    // The last argument makes the captured coroutine count as the script's live memory.
    return new LuaBuiltin(arguments.budget(), a -> resumeOrRaise(coroutine, a), coroutine);
  }

  private static Object resumeOrRaise(LuaCoroutine coroutine, LuaArguments arguments) {
    Object results = coroutine.resume(arguments.machine(), arguments.from(1));
    if (results instanceof LuaError error) {
      throw error.value() instanceof String text ? arguments.error(text) : error;
    }
    return results;
  }
}
