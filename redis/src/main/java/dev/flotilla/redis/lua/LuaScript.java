package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.library.ScriptHost;
import dev.flotilla.redis.lua.library.ScriptRun;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaCode;
import dev.flotilla.redis.lua.vm.LuaCompiler;
import dev.flotilla.redis.lua.vm.LuaError;
import dev.flotilla.redis.lua.vm.ScriptLimitException;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NeedsMoreTime;
import dev.flotilla.redis.view.NotReadYet;
import dev.flotilla.redis.view.RedisLimit;
import java.util.List;
import java.util.function.Supplier;

/**
 * A compiled Lua script for EVAL. The LuaJ compiler and the Lua libraries are loaded only when this
 * class is first used.
 */
record LuaScript(String sha, Shebang shebang, LuaCode code) implements CompiledScript {
  private static final String COMPILE_ERROR = "ERR Error compiling script (new function): ";

  /** Compiles a script, or throws a {@link CommandError} if it is invalid or too large. */
  static CompiledScript compile(String sha, ByteString source) {
    Shebang shebang = Shebang.of(source);
    String text = ScriptText.of(source.substring(shebang.length()));
    try {
      return new LuaScript(
          sha, shebang, LuaCompiler.compile(text, "@user_script", new LuaBudget(0)));
    } catch (LuaError e) {
      throw new CommandError(ScriptText.failure(COMPILE_ERROR + e.value()));
    } catch (ScriptLimitException e) {
      throw new CommandError(COMPILE_ERROR + "it passed the limit of " + e.limit());
    }
  }

  @Override
  public Reply run(List<ByteString> keys, List<ByteString> args, ScriptHost host) {
    return runWithLimits(sha, host, () -> ScriptRun.run(code, sha, keys, args, host));
  }

  /**
   * Runs a script or function, and translates an exceeded script limit into an exception for the
   * command engine. The engine restarts the script if the run is discarded, or ran on a thread for
   * short tasks, where a lower limit applies. Otherwise the limit is reported.
   */
  static Reply runWithLimits(String name, ScriptHost host, Supplier<Reply> run) {
    long replyBytes = 0;
    try {
      Reply reply = run.get();
      replyBytes = RespEncoder.heapBytes(RespVersion.RESP3, reply);
      return reply;
    } catch (ScriptLimitException e) {
      if (host.isDiscarded()) {
        throw NotReadYet.INSTANCE;
      }
      if (host.isOnShortTaskThread()) {
        throw NeedsMoreTime.INSTANCE;
      }
      String error =
          "ERR the script passed the limit of " + e.limit() + " and had no effect. script: " + name;
      throw switch (e.resource()) {
        case MEMORY -> host.limits().exceeded(error);
        case STEPS -> new LimitExceeded(RedisLimit.TIME, error);
        case DEPTH -> new LimitExceeded(error);
      };
    } finally {
      // Only the reply is left of the script's memory.
      var _ = host.limits().trySetScriptBytes(replyBytes);
    }
  }

  @Override
  public long bytes() {
    return code.bytes();
  }
}
