package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaBudget;

/** Builds a Lua string, and charges the script's memory budget before the buffer grows. */
final class LuaBuffer {
  private final LuaBudget budget;
  private final StringBuilder text = new StringBuilder();
  private long chargedBytes;

  LuaBuffer(LuaBudget budget) {
    this.budget = budget;
  }

  LuaBuffer add(int character) {
    reserve(1);
    text.append((char) (character & 0xff));
    return this;
  }

  LuaBuffer add(String part) {
    reserve(part.length());
    text.append(part);
    return this;
  }

  LuaBuffer add(String source, int from, int to) {
    reserve(to - from);
    text.append(source, from, to);
    return this;
  }

  /** Appends an integer of {@code size} bytes. Bytes beyond the eighth are zero. */
  LuaBuffer addInteger(long value, int size, boolean bigEndian) {
    for (int i = 0; i < size; i++) {
      int byteIndex = bigEndian ? size - 1 - i : i;
      add(byteIndex < Long.BYTES ? (int) (value >>> (8 * byteIndex)) : 0);
    }
    return this;
  }

  /** Decodes an integer in the format that {@link #addInteger} writes. */
  static long integerAt(String bytes, int from, int size, boolean bigEndian) {
    long value = 0;
    for (int i = 0; i < size; i++) {
      value = value << 8 | bytes.charAt(from + (bigEndian ? i : size - 1 - i));
    }
    return value;
  }

  int length() {
    return text.length();
  }

  String finish() {
    budget.allocateString(text.length());
    return text.toString();
  }

  private void reserve(int additionalBytes) {
    long needed = (long) text.length() + additionalBytes;
    if (needed > chargedBytes) {
      long capacity = Math.max(needed, 2 * chargedBytes + 32);
      budget.allocate(capacity - chargedBytes);
      chargedBytes = capacity;
    }
  }
}
