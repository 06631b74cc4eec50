package dev.flotilla.redis.lua.library;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaClosure;
import dev.flotilla.redis.lua.vm.LuaCode;
import dev.flotilla.redis.lua.vm.LuaError;
import dev.flotilla.redis.lua.vm.LuaMachine;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.lua.vm.LuaUserdata;
import dev.flotilla.redis.lua.vm.LuaValues;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.JobLimits;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A single run of a Redis script or function, with all the state that the script can change. A run
 * that accesses a key which is not loaded sees the key as absent, and is <i>discarded</i>: it
 * continues only to discover further keys, and is repeated once they are loaded.
 */
public final class ScriptRun extends LuaMachine {
  /** The maximum number of values that a library function may return, as in Redis. */
  static final int MAX_RESULTS = 7999;

  /** The start of a run's object IDs. Lower IDs belong to the shared library objects. */
  private static final int FIRST_ID = 0x10000;

  /**
   * The steps left to a discarded run. A script that busy-waits for a key which only appears absent
   * would otherwise waste its whole budget.
   */
  private static final long DISCARDED_RUN_STEPS = 1_000_000;

  /**
   * The step limit of a run that shares its thread with other short tasks, and must not delay them.
   * The limit amounts to a few milliseconds, and to at most 16 MiB of memory, because every 64
   * allocated bytes cost a step.
   */
  private static final long SHORT_TASK_STEPS = 250_000;

  /**
   * The total size of the arguments that are copied to Lua strings eagerly. Further arguments are
   * copied only when read, so that they are not kept in memory twice.
   */
  private static final int COPIED_ARGUMENT_BYTES = 8 << 20;

  private static final LuaTable STRING_METATABLE;

  private static final LuaTable GLOBALS;

  /** The globals that are visible to a function library while it registers its functions. */
  private static final LuaTable LOADING_GLOBALS;

  static final LuaUserdata JSON_NULL;

  static {
    LuaBudget budget = new LuaBudget(0);
    JSON_NULL = new LuaUserdata(budget);
    LuaTable strings = StringLibrary.create(budget);
    STRING_METATABLE = new LibraryTable(budget).value("__index", strings).buildReadOnly();

    LuaTable redis = RedisLibrary.create(budget);
    LuaTable globals =
        BaseLibrary.create(budget)
            .value("string", strings)
            .value("table", TableLibrary.create(budget))
            .value("math", MathLibrary.create(budget))
            .value("coroutine", CoroutineLibrary.create(budget))
            .value("bit", BitLibrary.create(budget))
            .value("struct", StructLibrary.create(budget))
            .value("cmsgpack", MessagePackLibrary.create(budget))
            .value("cjson", JsonLibrary.create(budget, JSON_NULL))
            .value(
                "os",
                new LibraryTable(budget)
                    .function("clock", a -> of(a).host.nanoTime() / 1e9)
                    .buildReadOnly())
            .value("redis", redis)
            .value("server", redis)
            .value("_G", false)
            .value("KEYS", false)
            .value("ARGV", false)
            .buildMutable();
    GLOBALS = makeStrict(budget, globals);
    LuaTable loading =
        makeStrict(
            budget,
            RedisLibrary.commonMembers(budget)
                .function("register_function", FunctionRegistry::register)
                .buildMutable());
    LOADING_GLOBALS =
        makeStrict(
            budget,
            new LibraryTable(budget)
                .value("redis", loading)
                .value("server", loading)
                .buildMutable());
  }

  final ScriptHost host;

  final JsonSettings json = new JsonSettings();
  RespVersion protocol = RespVersion.RESP2;

  /** The steps already charged for the Redis commands that the script has called. */
  private long commandSteps;

  /** The registry of the library that is currently registering its functions, or null. */
  @Nullable FunctionRegistry registry;

  /** The state of {@code math.random}, or -1 before its first use. */
  long randomState = -1;

  private ScriptRun(LuaBudget budget, LuaTable globals, ScriptHost host) {
    super(budget, globals, STRING_METATABLE);
    this.host = host;
  }

  /**
   * Runs a script. A Lua error is returned as an error reply rather than thrown, so that the
   * script's earlier writes are kept.
   *
   * @throws ScriptLimitException if the script exceeds a limit
   */
  public static Reply run(
      LuaCode code, String sha, List<ByteString> keys, List<ByteString> args, ScriptHost host) {
    LuaBudget budget = budgetOf(host);
    LuaTable globals =
        GLOBALS.copyWith(budget, "_G", "KEYS", listOf(keys, budget), "ARGV", listOf(args, budget));
    ScriptRun run = begin(budget, globals, host);
    try {
      Object results = run.call(LuaClosure.of(budget, code, globals));
      return ReplyConversion.toReply(run, LuaValues.first(results));
    } catch (LuaError e) {
      return run.failure(e.value(), sha);
    }
  }

  /**
   * Runs a library's top-level code, and returns the functions that it registers.
   *
   * @throws CommandError if the code fails
   * @throws ScriptLimitException if the code exceeds a limit
   */
  public static List<FunctionRegistry.Declaration> declarations(
      LuaCode library, boolean isOnShortTaskThread, BiConsumer<Integer, String> log) {
    ScriptRun run = beginWithoutKeys(new LoadingHost(isOnShortTaskThread, log));
    run.budget().capRemainingSteps(FunctionRegistry.MAX_STEPS);
    try {
      return run.load(library).declarations();
    } catch (LuaError e) {
      throw new CommandError(
          ScriptText.failure("ERR Error registering functions: " + run.message(e.value())));
    }
  }

  /**
   * Runs a function like a script. The library is loaded again for each call, so no state survives
   * between calls.
   *
   * @throws ScriptLimitException if the function exceeds a limit
   */
  public static Reply runFunction(
      LuaCode library, String name, List<ByteString> keys, List<ByteString> args, ScriptHost host) {
    ScriptRun run = beginWithoutKeys(host);
    try {
      Object function = run.load(library).callback(name);
      Object results = run.call(function, listOf(keys, run.budget()), listOf(args, run.budget()));
      return ReplyConversion.toReply(run, LuaValues.first(results));
    } catch (LuaError e) {
      return run.failure(e.value(), name);
    }
  }

  private static ScriptRun beginWithoutKeys(ScriptHost host) {
    LuaBudget budget = budgetOf(host);
    return begin(
        budget, GLOBALS.copyWith(budget, "_G", "KEYS", LuaValues.NIL, "ARGV", LuaValues.NIL), host);
  }

  private static LuaBudget budgetOf(ScriptHost host) {
    LuaBudget budget = new LuaBudget(FIRST_ID, host.maxSteps());
    budget.limitMemory(host.limits().maxScriptBytes(), host.limits().isLarge());
    budget.reserveWith(host.limits()::trySetScriptBytes);
    if (host.isOnShortTaskThread()) {
      budget.capRemainingSteps(SHORT_TASK_STEPS);
    }
    return budget;
  }

  private static ScriptRun begin(LuaBudget budget, LuaTable globals, ScriptHost host) {
    ScriptRun run = new ScriptRun(budget, globals, host);
    run.limitStepsIfDiscarded();
    return run;
  }

  /**
   * Runs a library's top-level code with restricted globals. The functions that it defines see the
   * regular globals afterwards.
   */
  private FunctionRegistry load(LuaCode library) {
    LuaTable forwarding =
        new LibraryTable(budget()).value("__index", LOADING_GLOBALS).buildMutable();
    LuaTable environment = new LuaTable(budget());
    environment.metatable(forwarding);
    FunctionRegistry functions = new FunctionRegistry();
    registry = functions;
    var _ = call(LuaClosure.of(budget(), library, environment.freeze()));
    registry = null;
    forwarding.set("__index", globals());
    return functions;
  }

  /** Makes a table read-only, and makes reading a missing key an error. */
  private static LuaTable makeStrict(LuaBudget budget, LuaTable table) {
    table.metatable(
        new LibraryTable(budget)
            .function("__index", ScriptRun::rejectUnknownGlobal)
            .buildReadOnly());
    return table.freeze();
  }

  static ScriptRun of(LuaArguments arguments) {
    return (ScriptRun) arguments.machine();
  }

  Reply callCommand(List<ByteString> command) {
    JobLimits limits = host.limits();
    var _ = limits.trySetScriptBytes(budget().bytes());
    Reply reply = host.call(command);
    budget().limitMemory(limits.maxScriptBytes(), limits.isLarge());
    long steps = host.commandSteps();
    budget().chargeSteps(steps - commandSteps);
    commandSteps = steps;
    limitStepsIfDiscarded();
    return reply;
  }

  private void limitStepsIfDiscarded() {
    if (host.isDiscarded()) {
      // A large job may access hundreds of thousands of keys. With the low cap, each run would
      // discover only a few of them, so it gets more steps.
      budget().capRemainingSteps((host.limits().isLarge() ? 10 : 1) * DISCARDED_RUN_STEPS);
    }
  }

  private Reply failure(Object error, String name) {
    return ScriptText.failure(message(error) + " script: " + name + ", on " + position() + ".");
  }

  private String message(Object error) {
    String text =
        error instanceof LuaTable table
            ? toText(table.get("err"))
            : BaseLibrary.rawToString(this, error);
    if (text == null) {
      return "ERR unknown error";
    }
    ReplyConversion.chargeForLine(budget(), text);
    return (error instanceof LuaTable ? "" : "ERR ") + ScriptText.truncateAtNul(text);
  }

  private static LuaTable listOf(List<ByteString> items, LuaBudget budget) {
    LuaTable list = new LuaTable(budget, items.size(), 0);
    long bytes = 0;
    for (int i = 0; i < items.size(); i++) {
      ByteString item = items.get(i);
      bytes += item.size();
      // An argument that is not copied here is copied on every access, and unused copies count
      // against the script's memory for a while. A few accesses to a huge argument could thus
      // exceed the memory limit, so it is copied once, up front.
      boolean copies = bytes <= COPIED_ARGUMENT_BYTES || item.size() > COPIED_ARGUMENT_BYTES;
      list.set(i + 1, copies ? ReplyConversion.text(item, budget) : item);
    }
    return list;
  }

  private static Object rejectUnknownGlobal(LuaArguments arguments) {
    String name = arguments.machine().toText(arguments.get(2));
    throw arguments.error(
        name == null
            ? "Second argument to luaProtectedTableError must be a string or number"
            : "Script attempted to access nonexistent global variable '" + name + "'");
  }
}
