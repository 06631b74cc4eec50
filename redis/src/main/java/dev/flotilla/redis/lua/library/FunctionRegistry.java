package dev.flotilla.redis.lua.library;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;
import static dev.flotilla.redis.lua.vm.LuaValues.NONE;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaFunction;
import dev.flotilla.redis.lua.vm.LuaTable;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code redis.register_function}, and collects the functions that one run of a Redis
 * function library registers.
 */
public final class FunctionRegistry {
  /**
   * The limit on the steps (roughly, VM instructions) of a library's top-level code. That code runs
   * again on every function call, so it gets only a small fraction of a call's limit.
   */
  public static final long MAX_STEPS = 1_000_000;

  /** The flags of scripts and functions, in the order in which Redis lists them. */
  public static final List<String> FLAGS =
      List.of("no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys");

  /** The error for an invalid library name, which Redis also uses for a function name. */
  public static final String INVALID_NAME_ERROR =
      "Library names can only contain letters, numbers, or underscores(_) and must be at least one"
          + " character long";

  private static final int REGISTRATION_STEPS = 20;

  /** The properties of a function that FUNCTION LIST reports. */
  public record Declaration(String name, List<String> flags, @Nullable String description) {}

  private record Registration(Declaration declaration, LuaFunction callback) {}

  /** The registered functions, by lower-case name. */
  private final Map<String, Registration> functions = new LinkedHashMap<>();

  FunctionRegistry() {}

  /** Returns whether the text is a valid name for a library or a function. */
  public static boolean isValidName(String text) {
    return !text.isEmpty()
        && text.chars().allMatch(c -> c == '_' || (c < 128 && Character.isLetterOrDigit(c)));
  }

  List<Declaration> declarations() {
    return functions.values().stream().map(Registration::declaration).toList();
  }

  /** Returns the function with the given name, or nil if there is none. */
  Object callback(String name) {
    Registration found = functions.get(name.toLowerCase(Locale.ROOT));
    return found == null ? NIL : found.callback;
  }

  /** Registers one function, and returns no Lua values ({@code NONE}). */
  static Object register(LuaArguments arguments) {
    FunctionRegistry registry = ScriptRun.of(arguments).registry;
    if (registry == null) {
      throw RedisLibrary.error(
          arguments, "redis.register_function can only be called on FUNCTION LOAD command");
    }
    Registration function =
        switch (arguments.count()) {
          case 1 -> parseNamed(arguments);
          case 2 -> parsePositional(arguments);
          default ->
              throw RedisLibrary.error(
                  arguments, "wrong number of arguments to redis.register_function");
        };
    Declaration declaration = function.declaration;
    // Many functions may share one long string, but each stores a copy and is charged for it.
    arguments.budget().chargeSteps(REGISTRATION_STEPS + declaration.name.length());
    arguments
        .budget()
        .allocateString(declaration.description == null ? 0 : declaration.description.length());
    if (!isValidName(declaration.name)) {
      throw RedisLibrary.error(arguments, INVALID_NAME_ERROR);
    }
    if (registry.functions.putIfAbsent(declaration.name.toLowerCase(Locale.ROOT), function)
        != null) {
      throw RedisLibrary.error(arguments, "Function already exists in the library");
    }
    return NONE;
  }

  private static Registration parsePositional(LuaArguments arguments) {
    String name = text(arguments, arguments.get(1), "first argument");
    LuaFunction callback = function(arguments, arguments.get(2), "second argument");
    return new Registration(new Declaration(name, List.of(), null), callback);
  }

  private static Registration parseNamed(LuaArguments arguments) {
    if (!(arguments.get(1) instanceof LuaTable table)) {
      throw RedisLibrary.error(
          arguments,
          "calling redis.register_function with a single argument is only applicable to Lua table"
              + " (representing named arguments).");
    }
    String name = null;
    String description = null;
    LuaFunction callback = null;
    List<String> flags = List.of();
    for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
      String key = arguments.machine().toText(table.keyAt(at));
      if (key == null) {
        throw RedisLibrary.error(
            arguments, "named argument key given to redis.register_function is not a string");
      }
      Object value = table.valueAt(at);
      switch (key.toLowerCase(Locale.ROOT)) {
        case "function_name" -> name = text(arguments, value, "function_name argument given");
        case "description" -> description = text(arguments, value, "description argument given");
        case "callback" -> callback = function(arguments, value, "callback argument given");
        case "flags" -> flags = flags(arguments, value);
        default ->
            throw RedisLibrary.error(
                arguments, "unknown argument given to redis.register_function");
      }
    }
    if (name == null || callback == null) {
      String missing = name == null ? "function name" : "callback";
      throw RedisLibrary.error(
          arguments, "redis.register_function must get a " + missing + " argument");
    }
    return new Registration(new Declaration(name, flags, description), callback);
  }

  private static String text(LuaArguments arguments, Object value, String argumentName) {
    String text = arguments.machine().toText(value);
    if (text == null) {
      throw RedisLibrary.error(
          arguments, argumentName + " to redis.register_function must be a string");
    }
    return text;
  }

  private static LuaFunction function(LuaArguments arguments, Object value, String argumentName) {
    if (value instanceof LuaFunction function) {
      return function;
    }
    throw RedisLibrary.error(
        arguments, argumentName + " to redis.register_function must be a function");
  }

  private static List<String> flags(LuaArguments arguments, Object value) {
    if (!(value instanceof LuaTable table)) {
      throw RedisLibrary.error(
          arguments,
          "flags argument to redis.register_function must be a table representing function flags");
    }
    Set<String> given = new LinkedHashSet<>();
    for (int i = 1; !table.get(i).equals(NIL); i++) {
      arguments.budget().chargeSteps(1);
      String flag = table.get(i) instanceof String text ? text.toLowerCase(Locale.ROOT) : "";
      if (!FLAGS.contains(flag)) {
        throw RedisLibrary.error(arguments, "unknown flag given");
      }
      given.add(flag);
    }
    return FLAGS.stream().filter(given::contains).toList();
  }
}
