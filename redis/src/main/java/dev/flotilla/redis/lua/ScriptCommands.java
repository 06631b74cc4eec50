package dev.flotilla.redis.lua;

import static dev.flotilla.redis.command.CommandFlag.ALLOWED_ON_FULL_DISK;
import static dev.flotilla.redis.command.CommandFlag.BARRIER;
import static dev.flotilla.redis.command.CommandFlag.MAY_WRITE;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.RUNS_SCRIPT;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Implements the Redis commands EVAL, EVALSHA and SCRIPT. */
public final class ScriptCommands {

  /** The steps after which a script or function is stopped. */
  public static final long MAX_STEPS = LuaBudget.MAX_STEPS;

  private static final int SHA_LENGTH = 40;
  static final String KEYS_AND_ARGS = " numkeys [key [key ...]] [arg [arg ...]]";
  static final Reply NOT_BUSY = Reply.error("NOTBUSY No scripts in execution right now.");
  static final Reply WRITE_FLAG_ERROR =
      Reply.error("ERR Can not execute a script with write flag using *_ro command.");
  private static final Reply NO_SCRIPT =
      Reply.error("NOSCRIPT No matching script. Please use EVAL.");

  private final ScriptStore store;
  private final long maxSteps;

  private ScriptCommands(MemoryPool memory, Executor loop, long maxSteps) {
    this.maxSteps = maxSteps;
    store = new ScriptStore(new ScriptCache<>(memory, loop, ScriptCache.Entry::bytes));
  }

  /** Registers the commands. Each call creates a separate cache of compiled scripts. */
  public static void register(
      CommandTable.Builder api, MemoryPool memory, Executor loop, long maxSteps) {
    ScriptCommands scripts = new ScriptCommands(memory, loop, maxSteps);
    api.group(CommandGroup.SCRIPTING);
    api.define("EVAL script" + KEYS_AND_ARGS, "Runs a Lua script atomically.")
        .traits(NOSCRIPT, STALE, RUNS_SCRIPT, MAY_WRITE)
        .runs((context, arguments) -> scripts.eval(context, arguments, /* readOnly= */ false));
    api.define("EVAL_RO script" + KEYS_AND_ARGS, "Runs a Lua script that may not write.")
        .traits(READONLY, NOSCRIPT, STALE, RUNS_SCRIPT)
        .runs((context, arguments) -> scripts.eval(context, arguments, /* readOnly= */ true));
    api.define("EVALSHA sha1" + KEYS_AND_ARGS, "Runs a stored script atomically.")
        .traits(NOSCRIPT, STALE, RUNS_SCRIPT, MAY_WRITE)
        .runs((context, arguments) -> scripts.evalSha(context, arguments, /* readOnly= */ false));
    api.define("EVALSHA_RO sha1" + KEYS_AND_ARGS, "Runs a stored script that may not write.")
        .traits(READONLY, NOSCRIPT, STALE, RUNS_SCRIPT)
        .runs((context, arguments) -> scripts.evalSha(context, arguments, /* readOnly= */ true));
    api.container("SCRIPT", "Manages the stored scripts.");
    api.define(
            "SCRIPT|LOAD script",
            "Stores a script for all balancers until SCRIPT FLUSH, and returns its hash.")
        // Workers must be able to load the scripts with which they free a full disk.
        .traits(NOSCRIPT, STALE, RUNS_SCRIPT, MAY_WRITE, ALLOWED_ON_FULL_DISK)
        .runs((context, arguments) -> Reply.bulk(scripts.store.load(context, arguments.get(2))));
    api.define("SCRIPT|EXISTS sha1 [sha1 ...]", "Checks which scripts are stored.")
        .traits(NOSCRIPT)
        .runs(scripts::exists);
    api.define("SCRIPT|FLUSH [ASYNC | SYNC]", "Deletes all scripts.")
        .traits(NOSCRIPT, MAY_WRITE, BARRIER, SessionAction.FLUSH_SCRIPTS)
        .runs(scripts::flush);
    api.define(
            "SCRIPT|KILL",
            "Returns NOTBUSY, because a long script is stopped at a limit and does not block other clients.")
        .traits(NOSCRIPT)
        .runs((_, _) -> NOT_BUSY);
  }

  private Reply eval(CommandContext context, List<ByteString> arguments, boolean readOnly) {
    int keys = keyCount(arguments, Errors.NOT_AN_INTEGER);
    return run(store.prepareEval(context, arguments.get(1)), context, arguments, keys, readOnly);
  }

  private Reply evalSha(CommandContext context, List<ByteString> arguments, boolean readOnly) {
    if (arguments.get(1).size() != SHA_LENGTH) {
      return NO_SCRIPT;
    }
    int keys = keyCount(arguments, Errors.NOT_AN_INTEGER);
    String sha = parseSha(arguments.get(1));
    CompiledScript script = sha == null ? null : store.find(context, sha);
    return script == null ? NO_SCRIPT : run(script, context, arguments, keys, readOnly);
  }

  private Reply run(
      CompiledScript script,
      CommandContext context,
      List<ByteString> arguments,
      int keys,
      boolean readOnly) {
    if (readOnly && script.shebang().declaresWrites()) {
      return WRITE_FLAG_ERROR;
    }
    if (script.shebang().allowsOom()) {
      // A full disk is Flotilla's equivalent of Redis running out of memory.
      context.allowOnFullDisk();
    }
    return script.run(
        arguments.subList(3, 3 + keys),
        arguments.subList(3 + keys, arguments.size()),
        new CommandScriptHost(context, readOnly || script.shebang().noWrites(), maxSteps));
  }

  static int keyCount(List<ByteString> arguments, String notANumberError) {
    long keys = Arguments.integer(arguments.get(2), notANumberError);
    if (keys > arguments.size() - 3) {
      throw new CommandError("ERR Number of keys can't be greater than number of args");
    }
    if (keys < 0) {
      throw new CommandError("ERR Number of keys can't be negative");
    }
    return (int) keys;
  }

  private Reply exists(CommandContext context, List<ByteString> arguments) {
    List<ByteString> names = arguments.subList(2, arguments.size());
    Set<String> absent =
        store.absent(
            context,
            names.stream().map(ScriptCommands::parseSha).filter(Objects::nonNull).toList());
    return Reply.array(
        names.stream()
            .map(name -> Reply.flag(parseSha(name) instanceof String sha && !absent.contains(sha)))
            .toList());
  }

  private Reply flush(CommandContext context, List<ByteString> arguments) {
    ByteString mode = arguments.getLast();
    if (arguments.size() > 3
        || (arguments.size() == 3 && !Arguments.is(mode, "SYNC") && !Arguments.is(mode, "ASYNC"))) {
      throw new CommandError("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    }
    // A flush affects all users, so it requires write permission on the generation's key.
    context.requireInternalWrite(ScriptStore.GENERATION_KEY);
    store.flush(context);
    return Reply.OK;
  }

  /** Returns the argument as a lower-case SHA-1 hash, or null if it is not a valid hash. */
  private static @Nullable String parseSha(ByteString argument) {
    if (argument.size() != SHA_LENGTH) {
      return null;
    }
    for (int i = 0; i < SHA_LENGTH; i++) {
      if (!HexFormat.isHexDigit(argument.byteAt(i))) {
        return null;
      }
    }
    return argument.toStringUtf8().toLowerCase(Locale.ROOT);
  }
}
