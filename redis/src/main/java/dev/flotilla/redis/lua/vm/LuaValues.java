package dev.flotilla.redis.lua.vm;

/** What all Lua values have in common. */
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

  /** Compares without metamethods. */
  public static boolean same(Object a, Object b) {
    return a instanceof Double x ? b instanceof Double y && (double) x == (double) y : a.equals(b);
  }

  /** The first of a function's results, or nil. */
  public static Object first(Object results) {
    if (results instanceof Object[] all) {
      return all.length == 0 ? NIL : all[0];
    }
    return results;
  }

  /** A function's results, with another value before them. */
  public static Object[] prepend(Object value, Object results) {
    Object[] rest = all(results);
    Object[] joined = new Object[rest.length + 1];
    joined[0] = value;
    System.arraycopy(rest, 0, joined, 1, rest.length);
    return joined;
  }

  static Object[] all(Object results) {
    return results instanceof Object[] all ? all : new Object[] {results};
  }
}
