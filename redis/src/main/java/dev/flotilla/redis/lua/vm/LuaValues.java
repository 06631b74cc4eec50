package dev.flotilla.redis.lua.vm;

/** Constants and helpers for Lua values, whose representation the package describes. */
public final class LuaValues {
  public static final Object NIL = Nil.NIL;

  /** The results of a function that returns nothing. */
  public static final Object[] NONE = {};

  private enum Nil {
    NIL
  }

  private LuaValues() {}

  public static boolean isTrue(Object value) {
    return value instanceof Boolean flag ? flag : value != NIL;
  }

  public static String typeOf(Object value) {
    return switch (value) {
      case String _ -> "string";
      case Double _ -> "number";
      case Boolean _ -> "boolean";
      case LuaObject object -> object.type();
      default -> "nil";
    };
  }

  /** Returns whether two values are equal, ignoring metamethods. */
  public static boolean rawEquals(Object a, Object b) {
    return a instanceof Double x ? b instanceof Double y && (double) x == (double) y : a.equals(b);
  }

  /** Returns the first of a function's results, or nil if there are none. */
  public static Object first(Object results) {
    if (results instanceof Object[] all) {
      return all.length == 0 ? NIL : all[0];
    }
    return results;
  }

  /** Returns {@code value} followed by a function's results. */
  public static Object[] prepend(Object value, Object results) {
    Object[] rest = toArray(results);
    Object[] joined = new Object[rest.length + 1];
    joined[0] = value;
    System.arraycopy(rest, 0, joined, 1, rest.length);
    return joined;
  }

  static Object[] toArray(Object results) {
    return results instanceof Object[] all ? all : new Object[] {results};
  }
}
