package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.library.ScriptHost;
import dev.flotilla.redis.resp.Reply;
import java.util.List;

/** A compiled Redis script, which several threads may run concurrently. */
interface CompiledScript {
  /**
   * Runs the script. Execution is deterministic: given the same replies from the host, the script
   * issues the same commands and returns the same result.
   *
   * @throws LimitExceeded if the script exceeds its limit on instructions, call depth or memory
   */
  Reply run(List<ByteString> keys, List<ByteString> args, ScriptHost host);

  Shebang shebang();

  /** Returns the approximate heap size of the compiled script. */
  long bytes();
}
