package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.ScriptLimitException;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds a Lua string, and charges the script's memory budget before the buffer grows. A long
 * string is collected in chunks, because doubling one array would need three times its size.
 */
final class LuaBuffer {
  private static final int CHUNK_BYTES = 16 << 10;
  private static final int MAX_BYTES = 1 << 30;

  private final LuaBudget budget;
  private final List<String> chunks = new ArrayList<>(0);
  private final StringBuilder tail = new StringBuilder();
  private int length;

  LuaBuffer(LuaBudget budget) {
    this.budget = budget;
  }

  LuaBuffer add(int character) {
    reserve(1);
    tail.append((char) (character & 0xff));
    return this;
  }

  LuaBuffer add(String part) {
    return add(part, 0, part.length());
  }

  LuaBuffer add(String source, int from, int to) {
    reserve(to - from);
    if (to - from < CHUNK_BYTES) {
      tail.append(source, from, to);
    } else {
      endChunk();
      chunks.add(source.substring(from, to));
    }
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
    return length;
  }

  String finish() {
    budget.allocateString(length);
    if (chunks.isEmpty()) {
      return tail.toString();
    }
    endChunk();
    return String.join("", chunks);
  }

  private void reserve(int additionalBytes) {
    if (additionalBytes > MAX_BYTES - length) {
      throw new ScriptLimitException(MAX_BYTES + " bytes in a string");
    }
    budget.allocate(additionalBytes);
    length += additionalBytes;
    if (tail.length() >= CHUNK_BYTES) {
      endChunk();
    }
  }

  private void endChunk() {
    chunks.add(tail.toString());
    tail.setLength(0);
  }
}
