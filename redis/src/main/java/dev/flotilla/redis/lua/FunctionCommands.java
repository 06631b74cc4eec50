package dev.flotilla.redis.lua;

import static dev.flotilla.redis.command.CommandFlag.CALLS_FUNCTION;
import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.MASS_DELETION;
import static dev.flotilla.redis.command.CommandFlag.MAY_WRITE;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.RUNS_SCRIPT;
import static dev.flotilla.redis.command.CommandFlag.STALE;
import static dev.flotilla.redis.command.CommandFlag.WRITE;

import com.google.protobuf.ByteString;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.lua.FunctionCatalog.Library;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.rdb.RdbException;
import dev.flotilla.redis.rdb.RdbInput;
import dev.flotilla.redis.rdb.RdbPayload;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.RedisKeys;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * Implements the Redis commands FCALL and FUNCTION. A function runs with the permissions of the
 * user who calls it, so whoever can replace its code can act as that user. Changing a library
 * therefore requires write permission on the internal key that stores all libraries. Loading a
 * library may begin on a thread for short tasks, and is restarted on another thread if it takes too
 * long.
 */
public final class FunctionCommands {

  private enum RestorePolicy {
    APPEND,
    REPLACE,
    FLUSH
  }

  private final FunctionLibraries libraries;
  private final long maxSteps;

  private FunctionCommands(MemoryPool memory, Executor loop, long maxSteps) {
    this.maxSteps = maxSteps;
    libraries = new FunctionLibraries(memory, loop);
  }

  /** Registers the commands. Each call creates a separate cache of compiled libraries. */
  public static void register(
      CommandTable.Builder api, MemoryPool memory, Executor loop, long maxSteps) {
    FunctionCommands functions = new FunctionCommands(memory, loop, maxSteps);
    api.group(CommandGroup.SCRIPTING);
    api.define("FCALL function" + ScriptCommands.KEYS_AND_ARGS, "Runs a function atomically.")
        .traits(NOSCRIPT, STALE, RUNS_SCRIPT, CALLS_FUNCTION, MAY_WRITE)
        .runs((context, arguments) -> functions.call(context, arguments, /* readOnly= */ false));
    api.define(
            "FCALL_RO function" + ScriptCommands.KEYS_AND_ARGS,
            "Runs a function that has the flag `no-writes`.")
        .traits(READONLY, NOSCRIPT, STALE, RUNS_SCRIPT, CALLS_FUNCTION)
        .runs((context, arguments) -> functions.call(context, arguments, /* readOnly= */ true));
    api.container("FUNCTION", "Manages the libraries of functions.");
    api.define(
            "FUNCTION|LOAD [REPLACE] function-code",
            "Stores a library for all balancers, and returns its name.")
        .traits(WRITE, DENYOOM, NOSCRIPT, RUNS_SCRIPT)
        .runs(functions::load);
    api.define("FUNCTION|DELETE library-name", "Deletes a library.")
        .traits(WRITE, NOSCRIPT, RUNS_SCRIPT)
        .runs(FunctionCommands::delete);
    api.define("FUNCTION|FLUSH [ASYNC | SYNC]", "Deletes all libraries.")
        .traits(WRITE, NOSCRIPT, MASS_DELETION)
        .runs(FunctionCommands::flush);
    api.define(
            "FUNCTION|LIST [LIBRARYNAME library-name-pattern] [WITHCODE]",
            "Describes the libraries and their functions.")
        .traits(NOSCRIPT, RUNS_SCRIPT)
        .runs(FunctionListing::list);
    api.define("FUNCTION|DUMP", "Returns all libraries in Redis's format.")
        .traits(NOSCRIPT, RUNS_SCRIPT)
        .runs((context, _) -> dump(context));
    api.define(
            "FUNCTION|RESTORE serialized-value [FLUSH | APPEND | REPLACE]",
            "Stores the libraries of a FUNCTION DUMP.")
        .traits(WRITE, DENYOOM, NOSCRIPT, RUNS_SCRIPT)
        .runs(functions::restore);
    api.define("FUNCTION|STATS", "Counts the libraries and their functions.")
        .traits(NOSCRIPT, RUNS_SCRIPT)
        .runs((context, _) -> FunctionListing.stats(context));
    api.define("FUNCTION|KILL", "Returns NOTBUSY, as SCRIPT KILL does.")
        .traits(NOSCRIPT)
        .runs((_, _) -> ScriptCommands.NOT_BUSY);
  }

  /** Runs a function, which executes its Redis commands through a {@link CommandScriptHost}. */
  private Reply call(CommandContext context, List<ByteString> arguments, boolean readOnly) {
    FunctionCatalog catalog = FunctionCatalog.open(context);
    FunctionCatalog.Entry function = catalog.function(ScriptText.of(arguments.get(1)));
    if (function == null) {
      throw new CommandError("ERR Function not found");
    }
    int keyCount = ScriptCommands.keyCount(arguments, "ERR Bad number of keys provided");
    List<String> flags = function.declaration().flags();
    boolean writes = !flags.contains("no-writes");
    if (readOnly && writes) {
      return ScriptCommands.WRITE_FLAG_ERROR;
    }
    if (flags.contains("allow-oom")) {
      context.allowOnFullDisk();
    }
    return libraries
        .libraryOf(catalog, function)
        .call(
            function.declaration().name(),
            arguments.subList(3, 3 + keyCount),
            arguments.subList(3 + keyCount, arguments.size()),
            new CommandScriptHost(context, !writes, maxSteps));
  }

  private Reply load(CommandContext context, List<ByteString> arguments) {
    Options options = new Options(arguments, 2);
    boolean replaces = false;
    // The keyword counts only if at least one argument, the code, follows.
    while (options.take("REPLACE", 1)) {
      replaces = true;
    }
    if (options.remaining() > 1) {
      throw Errors.quoting("ERR Unknown option given: ", options.next(), "");
    }
    context.requireInternalWrite(RedisKeys.FUNCTIONS);
    LibrarySource source = LibrarySource.of(options.next());
    FunctionCatalog catalog = FunctionCatalog.open(context);
    if (!replaces && catalog.source(source.name()) != null) {
      throw alreadyExistsError("'" + source.name() + "'");
    }
    libraries.store(catalog, List.of(source), context.isOnShortTaskThread(), context::log);
    return Reply.bulk(source.name());
  }

  private static CommandError alreadyExistsError(String library) {
    return Errors.quoting("ERR Library ", ScriptText.bytes(library), " already exists");
  }

  private static Reply dump(CommandContext context) {
    context.requireInternalRead(RedisKeys.FUNCTIONS);
    List<ByteString> sources =
        FunctionLibraries.sources(context.internalKeys(), RedisKeys.FUNCTIONS);
    return Reply.bulk(
        RdbPayload.write(
            out -> sources.forEach(source -> out.u8(RdbPayload.OPCODE_FUNCTION2).string(source))));
  }

  private Reply restore(CommandContext context, List<ByteString> arguments) {
    if (arguments.size() > 4) {
      throw Errors.subcommandSyntax(arguments);
    }
    Options options = new Options(arguments, 3);
    RestorePolicy policy =
        options.hasNext()
            ? options.takeOneOf(List.of(RestorePolicy.values()))
            : RestorePolicy.APPEND;
    if (policy == null) {
      throw new CommandError(
          "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
    }
    context.requireInternalWrite(RedisKeys.FUNCTIONS);
    Collection<LibrarySource> sources = parseDump(arguments.get(2));
    if (policy == RestorePolicy.FLUSH) {
      context.checkMassDeletionAllowed("function|restore");
      context.internalKeys().delete(RedisKeys.FUNCTIONS);
    }
    FunctionCatalog catalog = FunctionCatalog.open(context);
    for (LibrarySource source : sources) {
      if (policy == RestorePolicy.APPEND && catalog.source(source.name()) != null) {
        throw alreadyExistsError(source.name());
      }
    }
    libraries.store(catalog, sources, context.isOnShortTaskThread(), context::log);
    if (policy == RestorePolicy.FLUSH) {
      context.auditMassDeletion("FUNCTION RESTORE with FLUSH");
    }
    return Reply.OK;
  }

  private static Collection<LibrarySource> parseDump(ByteString payload) {
    RdbInput in =
        RdbPayload.parse(payload)
            .orElseThrow(() -> new CommandError("ERR DUMP payload version or checksum are wrong"))
            .body();
    Map<String, LibrarySource> sources = new LinkedHashMap<>();
    int bytes = 0;
    try {
      while (!in.isAtEnd()) {
        if (in.u8() != RdbPayload.OPCODE_FUNCTION2) {
          throw new CommandError("ERR given type is not a function");
        }
        ByteString text = in.string(FunctionCatalog.MAX_BYTES - bytes);
        bytes += text.size();
        FunctionCatalog.checkLimits(sources.size() + 1, bytes);
        LibrarySource source = LibrarySource.of(text);
        if (sources.put(source.name(), source) != null) {
          throw alreadyExistsError("'" + source.name() + "'");
        }
      }
    } catch (RdbException e) {
      throw new CommandError("ERR failed loading the given functions payload: " + e.getMessage());
    }
    return sources.values();
  }

  private static Reply delete(CommandContext context, List<ByteString> arguments) {
    context.requireInternalWrite(RedisKeys.FUNCTIONS);
    FunctionCatalog catalog = FunctionCatalog.open(context);
    Library library = catalog.libraries().get(ScriptText.of(arguments.get(2)));
    if (library == null) {
      throw new CommandError("ERR Library not found");
    }
    catalog.remove(library);
    catalog.save();
    return Reply.OK;
  }

  private static Reply flush(CommandContext context, List<ByteString> arguments) {
    if (arguments.size() > 3) {
      throw Errors.subcommandSyntax(arguments);
    }
    Options options = new Options(arguments, 2);
    if (options.hasNext() && !options.take("SYNC") && !options.take("ASYNC")) {
      throw new CommandError("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
    }
    context.requireInternalWrite(RedisKeys.FUNCTIONS);
    context.checkMassDeletionAllowed("function|flush");
    context.internalKeys().delete(RedisKeys.FUNCTIONS);
    context.auditMassDeletion("FUNCTION FLUSH");
    return Reply.OK;
  }
}
