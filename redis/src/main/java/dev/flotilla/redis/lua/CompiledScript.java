package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.library.ScriptHost;
import dev.flotilla.redis.resp.Reply;
import java.util.List;

/** A script that is ready to run, on several threads at once. */
interface CompiledScript {
  /**
   * Runs the script. The same replies of the host give the same commands and the same result.
   *
   * @throws LimitExceeded if it takes too many steps, nested calls or bytes
   */
  Reply run(List<ByteString> keys, List<ByteString> values, ScriptHost host);

  Shebang shebang();

  /** About how much memory it takes. */
  long bytes();
}
