package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaBuiltin;
import dev.flotilla.redis.lua.vm.LuaTable;
import java.util.HexFormat;
import java.util.function.IntBinaryOperator;

/**
 * Implements the Lua library {@code bit} (LuaBitOp) for Redis scripts, which operates on signed
 * 32-bit integers.
 */
final class BitLibrary {
  private BitLibrary() {}

  static LuaTable create(LuaBudget budget) {
    return new LibraryTable(budget)
        .function("tobit", a -> (double) bits(a, 1))
        .function("bnot", a -> (double) ~bits(a, 1))
        .function("bswap", a -> (double) Integer.reverseBytes(bits(a, 1)))
        .function("band", folding((x, y) -> x & y))
        .function("bor", folding((x, y) -> x | y))
        .function("bxor", folding((x, y) -> x ^ y))
        .function("lshift", a -> (double) (bits(a, 1) << bits(a, 2)))
        .function("rshift", a -> (double) (bits(a, 1) >>> bits(a, 2)))
        .function("arshift", a -> (double) (bits(a, 1) >> bits(a, 2)))
        .function("rol", a -> (double) Integer.rotateLeft(bits(a, 1), bits(a, 2)))
        .function("ror", a -> (double) Integer.rotateRight(bits(a, 1), bits(a, 2)))
        .function("tohex", BitLibrary::toHex)
        .frozen();
  }

  /**
   * Converts argument {@code n} to a 32-bit integer. Adding 1.5 × 2^52 rounds the number, and
   * leaves the result in the low bits of the sum.
   */
  private static int bits(LuaArguments arguments, int n) {
    return (int) Double.doubleToLongBits(arguments.number(n) + 0x1.8p52);
  }

  private static LuaBuiltin.Body folding(IntBinaryOperator operator) {
    return arguments -> {
      int result = bits(arguments, 1);
      for (int n = arguments.count(); n > 1; n--) {
        result = operator.applyAsInt(result, bits(arguments, n));
      }
      return (double) result;
    };
  }

  private static Object toHex(LuaArguments arguments) {
    int value = bits(arguments, 1);
    long width = arguments.count() < 2 ? 8 : bits(arguments, 2);
    HexFormat format = width < 0 ? HexFormat.of().withUpperCase() : HexFormat.of();
    return arguments
        .machine()
        .counted(format.toHexDigits(value, (int) Math.min(8, Math.abs(width))));
  }
}
