package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.library.FunctionRegistry;
import dev.flotilla.redis.lua.library.ScriptHost;
import dev.flotilla.redis.lua.library.ScriptRun;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaCode;
import dev.flotilla.redis.lua.vm.LuaCompiler;
import dev.flotilla.redis.lua.vm.LuaError;
import dev.flotilla.redis.lua.vm.ScriptLimitException;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.NeedsMoreTime;
import java.util.List;
import java.util.function.BiConsumer;

/** A compiled Redis function library, which several threads may run concurrently. */
record LuaLibrary(ByteString source, LuaCode code) {
  private static final String COMPILE_ERROR = "ERR Error compiling function: ";

  /**
   * Compiles a library, whose source includes its shebang line. Throws a {@link CommandError} if
   * the source is invalid or too large.
   */
  static LuaLibrary compile(ByteString source) {
    String text = ScriptText.of(source);
    String lua = text.substring(Math.max(0, text.indexOf('\n')));
    try {
      // Copy the source, so as not to retain a larger buffer of which it may be a slice.
      return new LuaLibrary(
          ScriptText.bytes(text), LuaCompiler.compile(lua, "@user_function", new LuaBudget(0)));
    } catch (LuaError e) {
      throw new CommandError(ScriptText.failure(COMPILE_ERROR + e.value()));
    } catch (ScriptLimitException e) {
      throw new CommandError(COMPILE_ERROR + "it passed the limit of " + e.limit());
    }
  }

  /**
   * Runs the library's top-level code, and returns the functions that it registers.
   *
   * @param isOnShortTaskThread whether a long computation must throw {@link NeedsMoreTime}
   * @throws CommandError if the code fails or registers no function
   */
  List<FunctionRegistry.Declaration> functions(
      boolean isOnShortTaskThread, BiConsumer<Integer, String> log) {
    List<FunctionRegistry.Declaration> functions;
    try {
      functions = ScriptRun.declarations(code, isOnShortTaskThread, log);
    } catch (ScriptLimitException e) {
      if (isOnShortTaskThread) {
        throw NeedsMoreTime.INSTANCE;
      }
      throw new CommandError(
          "ERR Error registering functions: FUNCTION LOAD timeout; outside its functions a library may take "
              + FunctionRegistry.MAX_STEPS
              + " steps");
    }
    if (functions.isEmpty()) {
      throw new CommandError("ERR No functions registered");
    }
    return functions;
  }

  /** Runs the named function, which reaches the database through {@code host}. */
  Reply call(String name, List<ByteString> keys, List<ByteString> args, ScriptHost host) {
    return LuaScript.runWithLimits(
        name, host, () -> ScriptRun.runFunction(code, name, keys, args, host));
  }

  /** Returns the approximate heap size of the library. */
  long bytes() {
    return 256 + source.size() + code.bytes();
  }
}
