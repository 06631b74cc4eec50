package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.lua.FunctionCatalog.Library;
import dev.flotilla.redis.lua.library.FunctionRegistry.Declaration;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/** Implements the Redis commands FUNCTION LIST and FUNCTION STATS. */
final class FunctionListing {
  private static final Reply ENGINE = Reply.bulk("LUA");

  private FunctionListing() {}

  static Reply list(CommandContext context, List<ByteString> arguments) {
    boolean withCode = false;
    Glob pattern = null;
    Options options = new Options(arguments, 2);
    while (options.hasNext()) {
      if (!withCode && options.take("WITHCODE")) {
        withCode = true;
      } else if (pattern == null && options.take("LIBRARYNAME")) {
        if (!options.hasNext()) {
          throw new CommandError("ERR library name argument was not given");
        }
        pattern = Glob.of(lowerCase(ScriptText.of(Arguments.pattern(options.next()))));
      } else {
        throw Errors.quoting("ERR Unknown argument ", options.next(), "");
      }
    }
    if (withCode) {
      // Seeing the source requires read permission on the internal key that stores the libraries.
      context.requireInternalRead(RedisKeys.FUNCTIONS);
    }
    List<Reply> replies = new ArrayList<>();
    for (Library library : FunctionCatalog.open(context).libraries().values()) {
      if (pattern == null || pattern.matches(lowerCase(library.name()))) {
        replies.add(describe(library, withCode));
      }
    }
    return Reply.array(replies);
  }

  private static ByteString lowerCase(String text) {
    return ScriptText.bytes(text.toLowerCase(Locale.ROOT));
  }

  private static Reply describe(Library library, boolean withCode) {
    List<Reply> fields =
        List.of(
            Reply.bulk("library_name"),
            Reply.bulk(library.name()),
            Reply.bulk("engine"),
            ENGINE,
            Reply.bulk("functions"),
            Reply.array(library.functions().stream().map(FunctionListing::describe).toList()),
            Reply.bulk("library_code"),
            Reply.bulk(library.source()));
    return Reply.map(withCode ? fields : fields.subList(0, fields.size() - 2));
  }

  private static Reply describe(Declaration function) {
    String description = function.description();
    return map(
        Reply.bulk("name"),
        Reply.bulk(function.name()),
        Reply.bulk("description"),
        description == null ? Reply.NULL : Reply.bulk(ScriptText.bytes(description)),
        Reply.bulk("flags"),
        Reply.set(function.flags().stream().map(Reply::status).toList()));
  }

  /**
   * Implements FUNCTION STATS. The reply never reports a running function because, unlike in Redis,
   * many may run concurrently and none blocks the server.
   */
  static Reply stats(CommandContext context) {
    Collection<Library> libraries = FunctionCatalog.open(context).libraries().values();
    Reply counts =
        map(
            Reply.bulk("libraries_count"),
            Reply.integer(libraries.size()),
            Reply.bulk("functions_count"),
            Reply.integer(
                libraries.stream().mapToLong(library -> library.functions().size()).sum()));
    return map(
        Reply.bulk("running_script"), Reply.NULL, Reply.bulk("engines"), map(ENGINE, counts));
  }

  private static Reply map(Reply... items) {
    return Reply.map(List.of(items));
  }
}
