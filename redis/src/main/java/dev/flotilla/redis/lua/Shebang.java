package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.lua.library.FunctionRegistry;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.resp.InlineCommand;
import dev.flotilla.redis.view.CommandError;
import java.util.List;

/**
 * The optional first line of a Redis script, such as {@code #!lua flags=no-writes,allow-oom}. The
 * other flags concern Redis's replicas and cluster mode, and are accepted but ignored.
 *
 * @param length the length of the line, or 0 if there is no shebang. The line break is excluded, so
 *     that removing the shebang preserves line numbers.
 */
record Shebang(int length, boolean noWrites, boolean allowsOom) {
  private static final ByteString START = ByteString.copyFromUtf8("#!");

  static Shebang of(ByteString source) {
    if (!source.startsWith(START)) {
      return new Shebang(/* length= */ 0, /* noWrites= */ false, /* allowsOom= */ false);
    }
    int length = ScriptText.of(source).indexOf('\n');
    if (length < 0) {
      throw new CommandError("ERR Invalid script shebang");
    }
    List<ByteString> tokens = InlineCommand.split(source.substring(0, length));
    if (tokens == null || tokens.isEmpty()) {
      throw new CommandError("ERR Invalid engine in script shebang");
    }
    if (!ScriptText.of(tokens.getFirst()).equals("#!lua")) {
      throw Errors.quoting("ERR Unexpected engine in script shebang: ", tokens.getFirst(), "");
    }
    boolean noWrites = false;
    boolean allowsOom = false;
    for (ByteString token : tokens.subList(1, tokens.size())) {
      String option = ScriptText.of(token);
      if (!option.startsWith("flags=")) {
        throw Errors.quoting("ERR Unknown lua shebang option: ", token, "");
      }
      String flags = option.substring("flags=".length());
      for (String flag : flags.isEmpty() ? new String[0] : flags.split(",", -1)) {
        if (!FunctionRegistry.FLAGS.contains(flag)) {
          throw Errors.quoting(
              "ERR Unexpected flag in script shebang: ", ScriptText.bytes(flag), "");
        }
        noWrites |= flag.equals("no-writes");
        allowsOom |= flag.equals("allow-oom");
      }
    }
    return new Shebang(length, noWrites, allowsOom);
  }

  /** Returns whether the script has a shebang without the {@code no-writes} flag. */
  boolean declaresWrites() {
    return length > 0 && !noWrites;
  }
}
