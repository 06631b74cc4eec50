package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaBuiltin;
import dev.flotilla.redis.lua.vm.LuaTable;
import java.util.HexFormat;
import java.util.function.IntBinaryOperator;

/** Implements the Lua library {@code bit} (LuaBitOp), on signed 32-bit integers. */
final class BitLibrary {
  private BitLibrary() {}

  static LuaTable create(LuaBudget budget) {
    return new LibraryTable(budget)
        .function("tobit", a -> (double) toInt32(a, 1))
        .function("bnot", a -> (double) ~toInt32(a, 1))
        .function("bswap", a -> (double) Integer.reverseBytes(toInt32(a, 1)))
        .function("band", foldArguments((x, y) -> x & y))
        .function("bor", foldArguments((x, y) -> x | y))
        .function("bxor", foldArguments((x, y) -> x ^ y))
        .function("lshift", a -> (double) (toInt32(a, 1) << toInt32(a, 2)))
        .function("rshift", a -> (double) (toInt32(a, 1) >>> toInt32(a, 2)))
        .function("arshift", a -> (double) (toInt32(a, 1) >> toInt32(a, 2)))
        .function("rol", a -> (double) Integer.rotateLeft(toInt32(a, 1), toInt32(a, 2)))
        .function("ror", a -> (double) Integer.rotateRight(toInt32(a, 1), toInt32(a, 2)))
        .function("tohex", BitLibrary::toHex)
        .buildReadOnly();
  }

  /**
   * Converts argument {@code n} to a 32-bit integer. Adding 1.5 × 2^52 rounds the number, and
   * leaves the result in the low bits of the sum.
   */
  private static int toInt32(LuaArguments arguments, int n) {
    return (int) Double.doubleToLongBits(arguments.number(n) + 0x1.8p52);
  }

  private static LuaBuiltin.Body foldArguments(IntBinaryOperator operator) {
    return arguments -> {
      int result = toInt32(arguments, 1);
      for (int n = arguments.count(); n > 1; n--) {
        result = operator.applyAsInt(result, toInt32(arguments, n));
      }
      return (double) result;
    };
  }

  private static Object toHex(LuaArguments arguments) {
    int value = toInt32(arguments, 1);
    long width = arguments.count() < 2 ? 8 : toInt32(arguments, 2);
    HexFormat format = width < 0 ? HexFormat.of().withUpperCase() : HexFormat.of();
    return arguments
        .machine()
        .chargeForString(format.toHexDigits(value, (int) Math.min(8, Math.abs(width))));
  }
}
