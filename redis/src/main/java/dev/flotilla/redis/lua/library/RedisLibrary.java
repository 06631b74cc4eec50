package dev.flotilla.redis.lua.library;

import static dev.flotilla.redis.lua.vm.LuaValues.NONE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaError;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.resp.DoubleText;
import dev.flotilla.redis.resp.RedisRelease;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/** Implements the Lua library {@code redis}, which Valkey calls {@code server}. */
final class RedisLibrary {
  private static final int COMMAND_STEPS = 40;
  private static final int NUMBER_STEPS = 8;
  private static final String WRONG_ARGUMENTS = "ERR wrong number or type of arguments";

  private RedisLibrary() {}

  /** Returns the members that are available both to a loading library and to a running script. */
  static LibraryTable commonMembers(LuaBudget budget) {
    return new LibraryTable(budget)
        .function("log", RedisLibrary::log)
        .value("LOG_DEBUG", 0.0)
        .value("LOG_VERBOSE", 1.0)
        .value("LOG_NOTICE", 2.0)
        .value("LOG_WARNING", 3.0)
        .value("REDIS_VERSION", RedisRelease.TEXT)
        .value("REDIS_VERSION_NUM", (double) RedisRelease.NUMBER);
  }

  static LuaTable create(LuaBudget budget) {
    return commonMembers(budget)
        .function("call", a -> call(a, /* raise= */ true))
        .function("pcall", a -> call(a, /* raise= */ false))
        .function("error_reply", RedisLibrary::errorReply)
        .function("status_reply", RedisLibrary::statusReply)
        .function("sha1hex", RedisLibrary::sha1hex)
        .function("setresp", RedisLibrary::setResp)
        .function("set_repl", RedisLibrary::setRepl)
        .function("acl_check_cmd", RedisLibrary::checkCommand)
        .function("replicate_commands", _ -> true)
        .function("breakpoint", _ -> false)
        .function("debug", _ -> NONE)
        .value("REPL_NONE", 0.0)
        .value("REPL_AOF", 1.0)
        .value("REPL_SLAVE", 2.0)
        .value("REPL_REPLICA", 2.0)
        .value("REPL_ALL", 3.0)
        .buildReadOnly();
  }

  private static Object call(LuaArguments arguments, boolean raise) {
    List<ByteString> command;
    try {
      command = command(arguments);
    } catch (LuaError e) {
      if (raise) {
        throw e;
      }
      return e.value();
    }
    ScriptRun run = ScriptRun.of(arguments);
    run.budget().chargeSteps(COMMAND_STEPS);
    Reply reply = run.callCommand(command);
    Object value = ReplyConversion.toLua(run, reply);
    if (raise && reply instanceof Reply.Failure) {
      throw new LuaError(value);
    }
    return value;
  }

  private static List<ByteString> command(LuaArguments arguments) {
    if (arguments.count() == 0) {
      throw error(arguments, "Please specify at least one argument for this redis lib call");
    }
    List<ByteString> command = new ArrayList<>(arguments.count());
    for (int n = 1; n <= arguments.count(); n++) {
      String text =
          switch (arguments.get(n)) {
            case String string -> string;
            case Double number -> argumentText(number, arguments.budget());
            default ->
                throw error(
                    arguments, "Lua redis lib command arguments must be strings or integers");
          };
      command.add(ScriptText.bytes(arguments.machine().chargeForString(text)));
    }
    return command;
  }

  /**
   * Formats a number as a score is formatted, except that zero has no sign, and NaN may have one.
   */
  private static String argumentText(double number, LuaBudget budget) {
    if (Double.isNaN(number)) {
      return LuaNumbers.formatGeneral(number, LuaNumbers.DIGITS, budget);
    }
    budget.chargeSteps(NUMBER_STEPS);
    return number == 0 ? "0" : DoubleText.of(number);
  }

  private static Object errorReply(LuaArguments arguments) {
    String text = WRONG_ARGUMENTS;
    if (arguments.count() == 1 && arguments.get(1) instanceof String given) {
      text = given.startsWith("-") ? given.substring(1) : given;
    }
    return ReplyConversion.errorTable(arguments.budget(), text);
  }

  private static Object statusReply(LuaArguments arguments) {
    return arguments.count() == 1 && arguments.get(1) instanceof String text
        ? ReplyConversion.singleFieldTable(arguments.budget(), "ok", text)
        : ReplyConversion.singleFieldTable(arguments.budget(), "err", WRONG_ARGUMENTS);
  }

  private static Object sha1hex(LuaArguments arguments) {
    if (arguments.count() != 1) {
      throw error(arguments, "wrong number of arguments");
    }
    String text = arguments.machine().toText(arguments.get(1));
    ByteString bytes = text == null ? ByteString.EMPTY : ScriptText.bytes(text);
    arguments.budget().chargeSteps(40 + bytes.size() / 4);
    return arguments.machine().chargeForString(ScriptText.sha1(bytes));
  }

  private static Object log(LuaArguments arguments) {
    if (arguments.count() < 2) {
      throw error(arguments, "redis.log() requires two arguments or more.");
    }
    if (arguments.machine().toNumber(arguments.get(1)) == null) {
      throw error(arguments, "First argument must be a number (log level).");
    }
    int level = firstArgumentOrZero(arguments);
    if (level < 0 || level > 3) {
      throw error(arguments, "Invalid debug level.");
    }
    ScriptRun run = ScriptRun.of(arguments);
    // Each call of a function repeats its library's top-level code, which logs only when loaded.
    if (run.registry == null || run.host instanceof LoadingHost) {
      StringJoiner line = new StringJoiner(" ");
      for (int n = 2; n <= arguments.count(); n++) {
        String text = run.toText(arguments.get(n));
        if (text != null) {
          line.add(run.chargeForString(text));
        }
      }
      run.host.log(level, ScriptText.bytes(line.toString()).toStringUtf8());
    }
    return NONE;
  }

  private static Object setResp(LuaArguments arguments) {
    if (arguments.count() != 1) {
      throw error(arguments, "redis.setresp() requires one argument.");
    }
    ScriptRun.of(arguments).protocol =
        switch (firstArgumentOrZero(arguments)) {
          case 2 -> RespVersion.RESP2;
          case 3 -> RespVersion.RESP3;
          default -> throw error(arguments, "RESP version must be 2 or 3.");
        };
    return NONE;
  }

  /** Only validates the argument of {@code redis.set_repl}, because every write is replicated. */
  private static Object setRepl(LuaArguments arguments) {
    if (arguments.count() != 1) {
      throw error(arguments, "redis.set_repl() requires two arguments.");
    }
    if ((firstArgumentOrZero(arguments) & ~3) != 0) {
      throw error(
          arguments,
          "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
    }
    return NONE;
  }

  private static Object checkCommand(LuaArguments arguments) {
    arguments.budget().chargeSteps(COMMAND_STEPS + 10L * arguments.count());
    Boolean permitted = ScriptRun.of(arguments).host.permits(command(arguments));
    if (permitted == null) {
      throw error(arguments, "Invalid command passed to redis.acl_check_cmd()");
    }
    return permitted;
  }

  private static int firstArgumentOrZero(LuaArguments arguments) {
    Double number = arguments.machine().toNumber(arguments.get(1));
    return number == null ? 0 : number.intValue();
  }

  static LuaError error(LuaArguments arguments, String message) {
    arguments.budget().chargeSteps(COMMAND_STEPS);
    return new LuaError(
        ReplyConversion.singleFieldTable(arguments.budget(), "err", "ERR " + message));
  }
}
