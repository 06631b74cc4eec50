package dev.flotilla.redis.lua.vm;

/**
 * A compiled Lua function (a prototype) in Lua 5.2 bytecode. Instances are immutable, and are
 * shared between runs. The static methods decode the opcode and the operands A, B, C, Bx and sBx of
 * an instruction.
 *
 * @param source the chunk's name, such as {@code @user_script}
 * @param lines the source line of each instruction
 * @param fillsArgTable whether Lua 5.1's implicit local {@code arg} receives the variable
 *     arguments. This is the case in a variadic function that never uses {@code ...}; otherwise
 *     {@code arg} is nil.
 * @param bytes the approximate heap size, including nested functions
 */
@SuppressWarnings("ArrayRecordComponent")
public record LuaCode(
    String source,
    int[] instructions,
    int[] lines,
    Object[] constants,
    LuaCode[] functions,
    Capture[] captures,
    Local[] locals,
    int parameters,
    boolean variadic,
    boolean fillsArgTable,
    int registers,
    long bytes) {

  /**
   * The source of an upvalue: a register of the enclosing function, or one of that function's
   * upvalues. {@code isGlobals} marks {@code _ENV}, the table of global variables.
   */
  record Capture(String name, boolean register, int index, boolean isGlobals) {}

  /** A local variable, and the range of instructions in which it is in scope. */
  record Local(String name, int from, int until) {}

  /** Returns a chunk's name in the form that error messages show. */
  static String shortName(String source) {
    if (source.startsWith("@") || source.startsWith("=")) {
      return source.substring(1, Math.min(source.length(), 60));
    }
    int end = 0;
    while (end < Math.min(source.length(), 43) && "\r\n".indexOf(source.charAt(end)) < 0) {
      end++;
    }
    return "[string \"" + source.substring(0, end) + (end < source.length() ? "...\"]" : "\"]");
  }

  static int opcode(int instruction) {
    return instruction & 0x3f;
  }

  static int a(int instruction) {
    return (instruction >>> 6) & 0xff;
  }

  static int b(int instruction) {
    return instruction >>> 23;
  }

  static int c(int instruction) {
    return (instruction >>> 14) & 0x1ff;
  }

  static int bx(int instruction) {
    return instruction >>> 14;
  }

  static int jumpOffset(int instruction) {
    return bx(instruction) - 0x1ffff;
  }
}
