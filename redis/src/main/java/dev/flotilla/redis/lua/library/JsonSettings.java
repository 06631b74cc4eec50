package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaNumbers;
import java.util.List;

/**
 * The settings of the Lua library {@code cjson}, such as {@code encode_sparse_array}. They last for
 * one run of a script, whereas Redis keeps them across scripts.
 */
final class JsonSettings {
  /**
   * The hard limit on the nesting depth, which no setting can raise. The limit bounds the encoder's
   * and the decoder's stacks of open tables, even for a table that contains itself.
   */
  static final int MAX_DEPTH = 1000;

  /** The names of the values of an on/off option, indexed by value. */
  static final List<String> OPTION_NAMES = List.of("off", "on", "null");

  static final int OFF = 0;
  static final int ON = 1;

  int encodeSparseAsObject = OFF;

  /**
   * An array is excessively sparse if its largest index exceeds both {@link #sparseSafeLength} and
   * this multiple of its item count. A ratio of 0 disables the check.
   */
  int sparseRatio = 2;

  int sparseSafeLength = 10;
  int maxEncodeDepth = MAX_DEPTH;
  int maxDecodeDepth = MAX_DEPTH;
  int precision = LuaNumbers.DIGITS;

  /** The value of {@code encode_keep_buffer}, which has no effect. */
  int keepBuffer = ON;

  /** Whether NaN and infinities are rejected ("off"), printed ("on") or encoded as null. */
  int encodeInvalidNumbers = OFF;

  int decodeInvalidNumbers = ON;
}
