package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaNumbers;
import java.util.List;

/** What {@code cjson}'s functions can set. It lasts for one run, whereas Redis keeps it. */
final class JsonSettings {
  /** Deeper nesting would endanger Java's stack, so no setting allows it. */
  static final int MAX_DEPTH = 1000;

  /** The values of a switch, in the order of their names. */
  static final List<String> SWITCH = List.of("off", "on", "null");

  static final int OFF = 0;
  static final int ON = 1;

  int sparseConvert = OFF;
  int sparseRatio = 2;
  int sparseSafe = 10;
  int encodeDepth = MAX_DEPTH;
  int decodeDepth = MAX_DEPTH;
  int precision = LuaNumbers.DIGITS;
  int keepBuffer = ON;
  int encodeInvalid = OFF;
  int decodeInvalid = ON;
}
