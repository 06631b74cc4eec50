package dev.flotilla.redis.lua.library;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;
import static dev.flotilla.redis.lua.vm.LuaValues.NONE;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaBuiltin;
import dev.flotilla.redis.lua.vm.LuaClosure;
import dev.flotilla.redis.lua.vm.LuaCode;
import dev.flotilla.redis.lua.vm.LuaCompiler;
import dev.flotilla.redis.lua.vm.LuaError;
import dev.flotilla.redis.lua.vm.LuaFunction;
import dev.flotilla.redis.lua.vm.LuaMachine;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.lua.vm.LuaValues;

/** Implements the global functions of Lua 5.1 that Redis makes available to scripts. */
final class BaseLibrary {
  private BaseLibrary() {}

  static LibraryTable create(LuaBudget budget) {
    LuaBuiltin next = new LuaBuiltin(budget, BaseLibrary::next);
    LuaBuiltin nextIndex = new LuaBuiltin(budget, BaseLibrary::nextIndex);
    return new LibraryTable(budget)
        .value("_VERSION", "Lua 5.1")
        .value("next", next)
        .function("pairs", a -> new Object[] {next, a.table(1), NIL})
        .function("ipairs", a -> new Object[] {nextIndex, a.table(1), 0.0})
        .function("type", a -> LuaValues.typeOf(a.required(1)))
        .function("tostring", BaseLibrary::toText)
        .function("tonumber", BaseLibrary::toNumber)
        .function("select", BaseLibrary::select)
        .function("unpack", BaseLibrary::unpack)
        .function("assert", BaseLibrary::assertTrue)
        .function("error", BaseLibrary::error)
        .function("pcall", BaseLibrary::pcall)
        .function("xpcall", BaseLibrary::xpcall)
        .function("rawget", a -> a.table(1).get(a.required(2)))
        .function("rawset", BaseLibrary::rawSet)
        .function("rawequal", BaseLibrary::rawEqual)
        .function("getmetatable", BaseLibrary::getMetatable)
        .function("setmetatable", BaseLibrary::setMetatable)
        .function("loadstring", a -> compile(a, a.text(1), a.text(2, a.text(1))))
        .function("load", BaseLibrary::load)
        .function("collectgarbage", BaseLibrary::collectGarbage)
        .function("gcinfo", a -> (double) (a.budget().bytes() / 1024));
  }

  /** Returns the result of {@code tostring} for a value without a {@code __tostring} metamethod. */
  static String rawToString(LuaMachine machine, Object value) {
    String text = machine.toText(value);
    return text != null ? text : value == NIL ? "nil" : machine.chargeForString(value.toString());
  }

  private static Object next(LuaArguments arguments) {
    LuaTable table = arguments.table(1);
    int after = -1;
    if (arguments.get(2) != NIL) {
      after = table.positionOf(arguments.get(2));
      if (after < 0) {
        throw new LuaError("invalid key to 'next'");
      }
    }
    int at = table.nextPosition(after + 1);
    return at < 0 ? NIL : new Object[] {table.keyAt(at), table.valueAt(at)};
  }

  private static Object nextIndex(LuaArguments arguments) {
    int index = arguments.integer(2) + 1;
    Object value = arguments.table(1).get(index);
    return value == NIL ? NONE : new Object[] {(double) index, value};
  }

  private static Object toText(LuaArguments arguments) {
    Object value = arguments.required(1);
    LuaMachine machine = arguments.machine();
    Object handler = machine.metamethod(value, "__tostring");
    return handler == NIL
        ? rawToString(machine, value)
        : LuaValues.first(machine.call(handler, value));
  }

  private static Object toNumber(LuaArguments arguments) {
    int radix = arguments.integer(2, 10);
    if (radix == 10) {
      Double number = arguments.machine().toNumber(arguments.required(1));
      return number == null ? NIL : number;
    }
    String text = arguments.text(1);
    arguments.check(radix >= 2 && radix <= 36, 2, "base out of range");
    arguments.budget().chargeSteps(text.length() / 2);
    return parseUnsigned(ScriptText.truncateAtNul(text), radix);
  }

  /** Parses like C's {@code strtoul}, which wraps negative numbers and saturates on overflow. */
  private static Object parseUnsigned(String text, int radix) {
    int at = LuaNumbers.skipSpaces(text, 0);
    boolean negative = text.startsWith("-", at);
    at += negative || text.startsWith("+", at) ? 1 : 0;
    at += radix == 16 && text.regionMatches(true, at, "0x", 0, 2) ? 2 : 0;
    int from = at;
    while (at < text.length() && Character.digit(text.charAt(at), radix) >= 0) {
      at++;
    }
    if (at == from || LuaNumbers.skipSpaces(text, at) < text.length()) {
      return NIL;
    }
    long value = 0;
    for (int i = from; i < at; i++) {
      int digit = Character.digit(text.charAt(i), radix);
      if (Long.compareUnsigned(value, Long.divideUnsigned(-1L - digit, radix)) > 0) {
        return 0x1p64;
      }
      value = value * radix + digit;
    }
    return unsignedToDouble(negative ? -value : value);
  }

  static double unsignedToDouble(long bits) {
    return bits >= 0 ? (double) bits : 2.0 * ((bits >>> 1) | (bits & 1));
  }

  private static Object select(LuaArguments arguments) {
    int count = arguments.count();
    if (arguments.get(1) instanceof String text && text.startsWith("#")) {
      return count - 1.0;
    }
    int given = arguments.integer(1);
    int index = given < 0 ? count + given : Math.min(given, count);
    arguments.check(index >= 1, 1, "index out of range");
    return arguments.from(index + 1);
  }

  private static Object unpack(LuaArguments arguments) {
    LuaTable table = arguments.table(1);
    int from = arguments.integer(2, 1);
    int to = arguments.get(3) == NIL ? table.length() : arguments.integer(3);
    long count = Math.max(0, (long) to - from + 1);
    if (count + arguments.count() > ScriptRun.MAX_RESULTS + 1) {
      throw arguments.error("too many results to unpack");
    }
    arguments.budget().chargeSteps(count);
    Object[] values = new Object[(int) count];
    for (int i = 0; i < values.length; i++) {
      values[i] = table.get(from + i);
    }
    return values;
  }

  private static Object assertTrue(LuaArguments arguments) {
    if (!LuaValues.isTrue(arguments.required(1))) {
      throw arguments.error(arguments.text(2, "assertion failed!"));
    }
    return arguments.from(1);
  }

  private static Object error(LuaArguments arguments) {
    int level = arguments.integer(2, 1);
    String text = arguments.machine().toText(arguments.get(1));
    throw text != null && level > 0
        ? arguments.machine().error(level, text)
        : new LuaError(arguments.get(1));
  }

  /** Implements Redis's {@code pcall}, which returns a command error's message, not its table. */
  private static Object pcall(LuaArguments arguments) {
    LuaMachine machine = arguments.machine();
    Object results = machine.tryCall(arguments.required(1), arguments.from(2));
    if (!(results instanceof LuaError error)) {
      return LuaValues.prepend(true, results);
    }
    Object text = error.value() instanceof LuaTable table ? table.get("err") : NIL;
    return new Object[] {
      false, text instanceof String || text instanceof Double ? text : error.value()
    };
  }

  private static Object xpcall(LuaArguments arguments) {
    Object handler = arguments.required(2);
    Object results = arguments.machine().tryCall(arguments.get(1));
    if (!(results instanceof LuaError error)) {
      return LuaValues.prepend(true, results);
    }
    Object handled = arguments.machine().tryCall(handler, error.value());
    return new Object[] {
      false, handled instanceof LuaError ? "error in error handling" : LuaValues.first(handled)
    };
  }

  private static Object rawSet(LuaArguments arguments) {
    LuaTable table = arguments.table(1);
    table.set(
        arguments.machine().operators().checkKey(arguments.required(2)), arguments.required(3));
    return table;
  }

  private static Object rawEqual(LuaArguments arguments) {
    arguments
        .budget()
        .chargeBytesScanned(arguments.required(1) instanceof String text ? text.length() : 0);
    return LuaValues.rawEquals(arguments.required(1), arguments.required(2));
  }

  private static Object getMetatable(LuaArguments arguments) {
    LuaTable metatable = arguments.machine().metatableOf(arguments.required(1));
    if (metatable == null) {
      return NIL;
    }
    Object override = metatable.get("__metatable");
    return override == NIL ? metatable : override;
  }

  private static Object setMetatable(LuaArguments arguments) {
    LuaTable table = arguments.table(1);
    Object metatable = arguments.get(2);
    arguments.check(
        arguments.count() >= 2 && (metatable == NIL || metatable instanceof LuaTable),
        2,
        "nil or table expected");
    if (arguments.machine().metamethod(table, "__metatable") != NIL) {
      throw arguments.error("cannot change a protected metatable");
    }
    table.metatable(metatable instanceof LuaTable given ? given : null);
    return table;
  }

  private static Object load(LuaArguments arguments) {
    LuaFunction reader = arguments.function(1);
    LuaMachine machine = arguments.machine();
    // No Lua value references the buffer below, so a measurement of memory would miss it.
    return machine.withMemoryMeasurementPaused(() -> {
      LuaBuffer source = new LuaBuffer(machine.budget());
      while (true) {
        Object results = machine.tryCall(reader);
        if (results instanceof LuaError error) {
          return new Object[] {NIL, error.value()};
        }
        Object piece = LuaValues.first(results);
        if (piece == NIL || piece.equals("")) {
          return compile(arguments, source.finish(), arguments.text(2, "=(load)"));
        }
        String text = machine.toText(piece);
        if (text == null) {
          return new Object[] {NIL, "reader function must return a string"};
        }
        source.add(text);
      }
    });
  }

  private static Object compile(LuaArguments arguments, String source, String name) {
    try {
      LuaCode code = LuaCompiler.compile(source, name, arguments.budget());
      return LuaClosure.of(arguments.budget(), code, arguments.machine().globals());
    } catch (LuaError e) {
      return new Object[] {NIL, arguments.machine().chargeForString((String) e.value())};
    }
  }

  private static Object collectGarbage(LuaArguments arguments) {
    String option = arguments.text(1, "collect");
    return switch (option) {
      case "count" -> arguments.budget().bytes() / 1024.0;
      case "step" -> true;
      case "setpause", "setstepmul" -> 200.0;
      case "collect", "stop", "restart" -> 0.0;
      default -> throw arguments.argumentError(1, "invalid option '" + option + "'");
    };
  }
}
