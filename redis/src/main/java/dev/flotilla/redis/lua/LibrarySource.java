package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.lua.library.FunctionRegistry;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.resp.InlineCommand;
import dev.flotilla.redis.view.CommandError;
import java.util.List;

/** A function library's source, and the name in its first line: {@code #!lua name=shop}. */
record LibrarySource(String name, ByteString text) {
  private static final String NAME_OPTION = "name=";

  /** Parses the first line, or throws a {@link CommandError} if it is missing or invalid. */
  static LibrarySource of(ByteString text) {
    String decoded = ScriptText.of(text);
    if (!decoded.startsWith("#!")) {
      throw new CommandError("ERR Missing library metadata");
    }
    int end = decoded.indexOf('\n');
    List<ByteString> tokens = end < 0 ? null : InlineCommand.split(text.substring(0, end));
    if (tokens == null || tokens.isEmpty()) {
      throw new CommandError("ERR Invalid library metadata");
    }
    String name = null;
    for (ByteString token : tokens.subList(1, tokens.size())) {
      String option = ScriptText.of(token);
      if (!option.regionMatches(true, 0, NAME_OPTION, 0, NAME_OPTION.length())) {
        throw Errors.quoting("ERR Invalid metadata value given: ", token, "");
      }
      if (name != null) {
        throw new CommandError(
            "ERR Invalid metadata value, name argument was given multiple times");
      }
      name = option.substring(NAME_OPTION.length());
    }
    if (name == null) {
      throw new CommandError("ERR Library name was not given");
    }
    if (!FunctionRegistry.isValidName(name)) {
      throw new CommandError("ERR " + FunctionRegistry.INVALID_NAME_ERROR);
    }
    ByteString engine = tokens.getFirst().substring(2);
    if (!Arguments.is(engine, "LUA")) {
      throw Errors.quoting("ERR Engine '", engine, "' not found");
    }
    return new LibrarySource(name, text);
  }
}
