package dev.flotilla.redis.lua.vm;

/** An error that {@code pcall} can catch. */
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
