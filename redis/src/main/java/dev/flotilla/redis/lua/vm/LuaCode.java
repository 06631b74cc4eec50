package dev.flotilla.redis.lua.vm;

/**
 * A compiled function, in the instructions of Lua 5.2. It never changes, so runs share it.
 *
 * @param source the chunk's name, such as {@code @user_script}
 * @param lines the line of each instruction
 * @param fillsArg whether the local {@code arg} gets the further arguments, as it does in a
 *     variadic function that never uses {@code ...}. In any other it is nil
 * @param bytes about how much memory it takes, with the functions inside it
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
    boolean fillsArg,
    int registers,
    long bytes) {

  /** An upvalue: a register of the enclosing function, or one of that function's upvalues. */
  record Capture(String name, boolean register, int index, boolean isGlobals) {}

  /** A local variable, and the instructions during which it exists. */
  record Local(String name, int from, int until) {}

  /** A chunk's name as error messages show it. */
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

  static int jump(int instruction) {
    return bx(instruction) - 0x1ffff;
  }
}
