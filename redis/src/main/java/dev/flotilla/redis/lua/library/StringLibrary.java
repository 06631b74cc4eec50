package dev.flotilla.redis.lua.library;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;
import static dev.flotilla.redis.lua.vm.LuaValues.NONE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaBuiltin;
import dev.flotilla.redis.lua.vm.LuaClosure;
import dev.flotilla.redis.lua.vm.LuaFunction;
import dev.flotilla.redis.lua.vm.LuaMachine;
import dev.flotilla.redis.lua.vm.LuaTable;
import dev.flotilla.redis.lua.vm.LuaValues;
import java.util.function.IntUnaryOperator;

/** Implements the Lua 5.1 library {@code string} for Redis scripts. */
final class StringLibrary {
  private StringLibrary() {}

  static LuaTable create(LuaBudget budget) {
    return new LibraryTable(budget)
        .function("len", a -> (double) a.text(1).length())
        .function("sub", StringLibrary::sub)
        .function("byte", StringLibrary::bytes)
        .function("char", StringLibrary::characters)
        .function("rep", StringLibrary::repeat)
        .function("lower", a -> mapBytes(a, c -> c >= 'A' && c <= 'Z' ? c + 32 : c))
        .function("upper", a -> mapBytes(a, c -> c >= 'a' && c <= 'z' ? c - 32 : c))
        .function("reverse", StringLibrary::reverse)
        .function("format", LuaFormat::format)
        .function("find", a -> search(a, /* returnsPositions= */ true))
        .function("match", a -> search(a, /* returnsPositions= */ false))
        .function("gmatch", StringLibrary::gmatch)
        .function("gfind", StringLibrary::gmatch)
        .function("gsub", a -> a.machine().withMemoryMeasurementPaused(() -> gsub(a)))
        .function("dump", StringLibrary::dump)
        .buildReadOnly();
  }

  /** Resolves a 1-based position, which counts from the end if it is negative. */
  private static long position(long given, String text) {
    return Math.max(0, given < 0 ? given + text.length() + 1 : given);
  }

  private static Object sub(LuaArguments arguments) {
    String text = arguments.text(1);
    long from = Math.max(1, position(arguments.longInteger(2), text));
    long to = Math.min(text.length(), position(arguments.longInteger(3, -1), text));
    return from > to
        ? ""
        : arguments.machine().chargeForString(text.substring((int) from - 1, (int) to));
  }

  private static Object bytes(LuaArguments arguments) {
    String text = arguments.text(1);
    long given = position(arguments.longInteger(2, 1), text);
    long from = Math.max(1, given);
    long count =
        Math.min(text.length(), position(arguments.longInteger(3, given), text)) - from + 1;
    if (count + arguments.count() > ScriptRun.MAX_RESULTS + 1) {
      throw arguments.error("stack overflow (string slice too long)");
    }
    Object[] codes = new Object[(int) Math.max(0, count)];
    arguments.budget().chargeSteps(codes.length);
    for (int i = 0; i < codes.length; i++) {
      codes[i] = (double) text.charAt((int) from - 1 + i);
    }
    return codes;
  }

  private static Object characters(LuaArguments arguments) {
    LuaBuffer text = new LuaBuffer(arguments.budget());
    for (int n = 1; n <= arguments.count(); n++) {
      int code = arguments.integer(n);
      arguments.check(code >= 0 && code <= 255, n, "invalid value");
      text.add(code);
    }
    return text.finish();
  }

  private static Object repeat(LuaArguments arguments) {
    String text = arguments.text(1);
    int times = Math.max(0, arguments.integer(2));
    arguments.budget().allocateString((long) text.length() * times);
    return text.repeat(times);
  }

  private static Object mapBytes(LuaArguments arguments, IntUnaryOperator change) {
    byte[] bytes = chargeForCopy(arguments).getBytes(ISO_8859_1);
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) change.applyAsInt(bytes[i]);
    }
    return new String(bytes, ISO_8859_1);
  }

  private static Object reverse(LuaArguments arguments) {
    return new StringBuilder(chargeForCopy(arguments)).reverse().toString();
  }

  /** Returns the first argument, after charging the budget for a byte-by-byte copy. */
  private static String chargeForCopy(LuaArguments arguments) {
    String text = arguments.text(1);
    arguments.budget().chargeSteps(text.length() / 4);
    arguments.budget().allocateString(2L * text.length());
    return text;
  }

  /**
   * Implements {@code string.dump} by returning only the signature of a binary chunk. As in Redis,
   * scripts cannot load binary chunks anyway.
   */
  private static Object dump(LuaArguments arguments) {
    if (!(arguments.function(1) instanceof LuaClosure)) {
      throw arguments.error("unable to dump given function");
    }
    return "\033LuaQ";
  }

  private static Object search(LuaArguments arguments, boolean returnsPositions) {
    String text = arguments.text(1);
    String pattern = arguments.text(2);
    int start = Math.clamp(position(arguments.longInteger(3, 1), text) - 1, 0, text.length());
    if (returnsPositions
        && (LuaValues.isTrue(arguments.get(4)) || isPlain(pattern, arguments.budget()))) {
      int at = indexOf(text, pattern, start, arguments.budget());
      return at < 0 ? NIL : new Object[] {at + 1.0, (double) at + pattern.length()};
    }
    LuaPattern matcher = new LuaPattern(arguments.machine(), text, pattern, /* mayAnchor= */ true);
    if (!matcher.find(start)) {
      return NIL;
    }
    return returnsPositions
        ? LuaValues.prepend(
            matcher.start() + 1.0,
            LuaValues.prepend(
                (double) matcher.end(), matcher.captures(/* defaultToWholeMatch= */ false)))
        : matcher.captures(/* defaultToWholeMatch= */ true);
  }

  private static boolean isPlain(String pattern, LuaBudget budget) {
    budget.chargeSteps(pattern.length());
    for (int i = 0; i < pattern.length() && pattern.charAt(i) != 0; i++) {
      if ("^$*+?.([%-".indexOf(pattern.charAt(i)) >= 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * Finds a substring while charging the budget. {@code String.indexOf} can take quadratic time,
   * and cannot be interrupted.
   */
  private static int indexOf(String text, String needle, int start, LuaBudget budget) {
    if (needle.isEmpty()) {
      return start;
    }
    for (int from = start; ; ) {
      int at = text.indexOf(needle.charAt(0), from);
      budget.chargeBytesScanned((at < 0 ? text.length() : at) - from + needle.length());
      budget.chargeSteps(1);
      if (at < 0 || text.startsWith(needle, at)) {
        return at;
      }
      from = at + 1;
    }
  }

  private static Object gmatch(LuaArguments arguments) {
    String text = arguments.text(1);
    String pattern = arguments.text(2);
    int[] next = {0};
    LuaBuiltin.Body iterator =
        call -> {
          // In gmatch, a leading ^ is not an anchor.
          LuaPattern matcher =
              new LuaPattern(call.machine(), text, pattern, /* mayAnchor= */ false);
          if (!matcher.find(next[0])) {
            return NONE;
          }
          next[0] = Math.max(matcher.end(), matcher.start() + 1);
          return matcher.captures(/* defaultToWholeMatch= */ true);
        };
    // The iterator retains the text and the pattern, so they count as the script's memory.
    return new LuaBuiltin(arguments.budget(), iterator, text, pattern);
  }

  /**
   * Implements {@code string.gsub}. Memory measurement must be paused during this call, because the
   * result buffer is not a Lua value yet, and would no longer count against the budget.
   */
  private static Object gsub(LuaArguments arguments) {
    String text = arguments.text(1);
    LuaPattern matcher =
        new LuaPattern(arguments.machine(), text, arguments.text(2), /* mayAnchor= */ true);
    int limit = arguments.integer(4, Integer.MAX_VALUE);
    Object replacement = arguments.get(3);
    String template = arguments.machine().toText(replacement);
    arguments.check(
        template != null || replacement instanceof LuaTable || replacement instanceof LuaFunction,
        3,
        "string/function/table expected");
    LuaBuffer result = new LuaBuffer(arguments.budget());
    int copied = 0;
    int count = 0;
    for (int from = 0; count < limit && matcher.find(from); count++) {
      result.add(text, copied, matcher.start());
      if (template != null) {
        expand(arguments, template, matcher, result);
      } else {
        result.add(computeReplacement(arguments, replacement, matcher));
      }
      copied = matcher.end();
      from = matcher.isAnchored() ? text.length() + 1 : Math.max(copied, matcher.start() + 1);
    }
    return new Object[] {result.add(text, copied, text.length()).finish(), (double) count};
  }

  private static void expand(
      LuaArguments arguments, String template, LuaPattern matcher, LuaBuffer result) {
    arguments.budget().chargeSteps(template.length());
    for (int i = 0; i < template.length(); i++) {
      char c = template.charAt(i);
      if (c != '%') {
        result.add(c);
        continue;
      }
      c = ++i < template.length() ? template.charAt(i) : 0;
      if (c == '0') {
        result.add(matcher.wholeMatch());
      } else if (c >= '1' && c <= '9') {
        result.add(requireNonNull(arguments.machine().toText(matcher.capture(c - '1'))));
      } else {
        result.add(c);
      }
    }
  }

  private static String computeReplacement(
      LuaArguments arguments, Object replacement, LuaPattern matcher) {
    LuaMachine machine = arguments.machine();
    Object value =
        replacement instanceof LuaTable
            ? machine.operators().index(replacement, matcher.capture(0))
            : LuaValues.first(
                machine.call(replacement, matcher.captures(/* defaultToWholeMatch= */ true)));
    String text = LuaValues.isTrue(value) ? machine.toText(value) : matcher.wholeMatch();
    if (text == null) {
      throw arguments.error("invalid replacement value (a " + LuaValues.typeOf(value) + ")");
    }
    return text;
  }
}
