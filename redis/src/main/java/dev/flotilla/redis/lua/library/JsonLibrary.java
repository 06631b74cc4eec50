package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.lua.vm.LuaUserdata;
import java.util.function.Function;

/** Builds the Lua library {@code cjson}, and implements its configuration functions. */
final class JsonLibrary {
  private JsonLibrary() {}

  static LuaTable create(LuaBudget budget, LuaUserdata jsonNull) {
    return table(budget, jsonNull, a -> ScriptRun.of(a).json).freeze();
  }

  private static LuaTable table(
      LuaBudget budget, LuaUserdata jsonNull, Function<LuaArguments, JsonSettings> settings) {
    return new LibraryTable(budget)
        .function("encode", a -> JsonEncoder.encode(requireOneArgument(a), settings.apply(a)))
        .function("decode", a -> JsonDecoder.decode(requireOneArgument(a), settings.apply(a)))
        .function("encode_sparse_array", a -> configureSparseArrays(a, settings.apply(a)))
        .function(
            "encode_max_depth",
            a -> {
              JsonSettings s = settings.apply(requireAtMost(a, 1));
              return (double)
                  (s.maxEncodeDepth = integerOption(a, 1, s.maxEncodeDepth, 1, Integer.MAX_VALUE));
            })
        .function(
            "decode_max_depth",
            a -> {
              JsonSettings s = settings.apply(requireAtMost(a, 1));
              return (double)
                  (s.maxDecodeDepth = integerOption(a, 1, s.maxDecodeDepth, 1, Integer.MAX_VALUE));
            })
        .function(
            "encode_number_precision",
            a -> {
              JsonSettings s = settings.apply(requireAtMost(a, 1));
              return (double)
                  (s.precision = integerOption(a, 1, s.precision, 1, LuaNumbers.DIGITS));
            })
        .function(
            "encode_keep_buffer",
            a -> {
              JsonSettings s = settings.apply(requireAtMost(a, 1));
              return optionToLua(s.keepBuffer = enumOption(a, s.keepBuffer, 2));
            })
        .function(
            "encode_invalid_numbers",
            a -> {
              JsonSettings s = settings.apply(requireAtMost(a, 1));
              return optionToLua(s.encodeInvalidNumbers = enumOption(a, s.encodeInvalidNumbers, 3));
            })
        .function(
            "decode_invalid_numbers",
            a -> {
              JsonSettings s = settings.apply(requireAtMost(a, 1));
              return optionToLua(s.decodeInvalidNumbers = enumOption(a, s.decodeInvalidNumbers, 2));
            })
        .function(
            "new",
            a -> {
              JsonSettings instanceSettings = new JsonSettings();
              return table(a.budget(), jsonNull, _ -> instanceSettings);
            })
        .value("null", jsonNull)
        .value("_NAME", "cjson")
        .value("_VERSION", "2.1.0")
        .buildMutable();
  }

  private static Object configureSparseArrays(LuaArguments arguments, JsonSettings s) {
    s.encodeSparseAsObject = enumOption(requireAtMost(arguments, 3), s.encodeSparseAsObject, 2);
    s.sparseRatio = integerOption(arguments, 2, s.sparseRatio, 0, Integer.MAX_VALUE);
    s.sparseSafeLength = integerOption(arguments, 3, s.sparseSafeLength, 0, Integer.MAX_VALUE);
    return new Object[] {
      optionToLua(s.encodeSparseAsObject), (double) s.sparseRatio, (double) s.sparseSafeLength
    };
  }

  private static LuaArguments requireOneArgument(LuaArguments arguments) {
    arguments.check(arguments.count() == 1, 1, "expected 1 argument");
    return arguments;
  }

  private static LuaArguments requireAtMost(LuaArguments arguments, int count) {
    arguments.check(arguments.count() <= count, count + 1, "found too many arguments");
    return arguments;
  }

  private static int integerOption(LuaArguments arguments, int n, int current, int min, int max) {
    int value = arguments.integer(n, current);
    if (value < min || value > max) {
      throw arguments.argumentError(1, "expected integer between " + min + " and " + max);
    }
    return value;
  }

  /** Parses an option as an index into the first {@code choices} of "off", "on" and "null". */
  private static int enumOption(LuaArguments arguments, int current, int choices) {
    if (arguments.get(1) instanceof Boolean flag) {
      return flag ? JsonSettings.ON : JsonSettings.OFF;
    }
    String name = arguments.text(1, JsonSettings.OPTION_NAMES.get(current));
    int index = JsonSettings.OPTION_NAMES.indexOf(name);
    if (index < 0 || index >= choices) {
      throw arguments.argumentError(1, "invalid option '" + name + "'");
    }
    return index;
  }

  private static Object optionToLua(int choice) {
    return choice > JsonSettings.ON
        ? JsonSettings.OPTION_NAMES.get(choice)
        : choice == JsonSettings.ON;
  }
}
