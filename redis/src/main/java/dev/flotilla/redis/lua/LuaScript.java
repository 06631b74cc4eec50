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
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NeedsMoreTime;
import dev.flotilla.redis.view.NotReadYet;
import java.util.List;

/** A script in Lua. LuaJ and the libraries load only when this class is first used. */
record LuaScript(String sha, Shebang shebang, LuaCode code) implements CompiledScript {
  private static final String COMPILE_ERROR = "ERR Error compiling script (new function): ";

  /**
   * @throws CommandError if the source is wrong or too large
   */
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
  public Reply run(List<ByteString> keys, List<ByteString> values, ScriptHost host) {
    try {
      return ScriptRun.run(code, sha, keys, values, host);
    } catch (ScriptLimitException e) {
      if (host.isDiscarded()) {
        throw NotReadYet.INSTANCE;
      }
      if (host.mustBeBrief()) {
        throw NeedsMoreTime.INSTANCE;
      }
      throw new LimitExceeded(
          "ERR the script passed the limit of " + e.limit() + " and had no effect. script: " + sha);
    }
  }

  @Override
  public long bytes() {
    return code.bytes();
  }
}
