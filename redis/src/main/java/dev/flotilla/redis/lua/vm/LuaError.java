package dev.flotilla.redis.lua.vm;

/** A Lua error, which carries any Lua value and which a script can catch with {@code pcall}. */
public final class LuaError extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient Object value;

  public LuaError(Object value) {
    super(value instanceof String text ? text : null, null, false, false);
    this.value = value;
  }

  public Object value() {
    return value;
  }
}
