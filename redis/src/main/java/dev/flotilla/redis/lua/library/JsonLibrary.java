package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.lua.vm.LuaUserdata;
import java.util.function.Function;

/**
 * Builds the Lua library {@code cjson} for Redis scripts, and implements its configuration
 * functions.
 */
final class JsonLibrary {
  private JsonLibrary() {}

  static LuaTable create(LuaBudget budget, LuaUserdata nothing) {
    return table(budget, nothing, a -> ScriptRun.of(a).json).freeze();
  }

  private static LuaTable table(
      LuaBudget budget, LuaUserdata nothing, Function<LuaArguments, JsonSettings> settings) {
    return new LibraryTable(budget)
        .function("encode", a -> JsonEncoder.encode(single(a), settings.apply(a)))
        .function("decode", a -> JsonDecoder.decode(single(a), settings.apply(a)))
        .function("encode_sparse_array", a -> sparseArrays(a, settings.apply(a)))
        .function(
            "encode_max_depth",
            a -> {
              JsonSettings s = settings.apply(atMost(a, 1));
              return (double) (s.encodeDepth = integer(a, 1, s.encodeDepth, 1, Integer.MAX_VALUE));
            })
        .function(
            "decode_max_depth",
            a -> {
              JsonSettings s = settings.apply(atMost(a, 1));
              return (double) (s.decodeDepth = integer(a, 1, s.decodeDepth, 1, Integer.MAX_VALUE));
            })
        .function(
            "encode_number_precision",
            a -> {
              JsonSettings s = settings.apply(atMost(a, 1));
              return (double) (s.precision = integer(a, 1, s.precision, 1, LuaNumbers.DIGITS));
            })
        .function(
            "encode_keep_buffer",
            a -> {
              JsonSettings s = settings.apply(atMost(a, 1));
              return shown(s.keepBuffer = choice(a, s.keepBuffer, 2));
            })
        .function(
            "encode_invalid_numbers",
            a -> {
              JsonSettings s = settings.apply(atMost(a, 1));
              return shown(s.encodeInvalid = choice(a, s.encodeInvalid, 3));
            })
        .function(
            "decode_invalid_numbers",
            a -> {
              JsonSettings s = settings.apply(atMost(a, 1));
              return shown(s.decodeInvalid = choice(a, s.decodeInvalid, 2));
            })
        .function(
            "new",
            a -> {
              JsonSettings own = new JsonSettings();
              return table(a.budget(), nothing, _ -> own);
            })
        .value("null", nothing)
        .value("_NAME", "cjson")
        .value("_VERSION", "2.1.0")
        .open();
  }

  private static Object sparseArrays(LuaArguments arguments, JsonSettings s) {
    s.sparseConvert = choice(atMost(arguments, 3), s.sparseConvert, 2);
    s.sparseRatio = integer(arguments, 2, s.sparseRatio, 0, Integer.MAX_VALUE);
    s.sparseSafe = integer(arguments, 3, s.sparseSafe, 0, Integer.MAX_VALUE);
    return new Object[] {shown(s.sparseConvert), (double) s.sparseRatio, (double) s.sparseSafe};
  }

  private static LuaArguments single(LuaArguments arguments) {
    arguments.check(arguments.count() == 1, 1, "expected 1 argument");
    return arguments;
  }

  private static LuaArguments atMost(LuaArguments arguments, int count) {
    arguments.check(arguments.count() <= count, count + 1, "found too many arguments");
    return arguments;
  }

  private static int integer(LuaArguments arguments, int n, int current, int min, int max) {
    int value = arguments.integer(n, current);
    if (value < min || value > max) {
      throw arguments.bad(1, "expected integer between " + min + " and " + max);
    }
    return value;
  }

  private static int choice(LuaArguments arguments, int current, int choices) {
    if (arguments.get(1) instanceof Boolean flag) {
      return flag ? JsonSettings.ON : JsonSettings.OFF;
    }
    String name = arguments.text(1, JsonSettings.SWITCH.get(current));
    int index = JsonSettings.SWITCH.indexOf(name);
    if (index < 0 || index >= choices) {
      throw arguments.bad(1, "invalid option '" + name + "'");
    }
    return index;
  }

  private static Object shown(int choice) {
    return choice > JsonSettings.ON ? JsonSettings.SWITCH.get(choice) : choice == JsonSettings.ON;
  }
}
