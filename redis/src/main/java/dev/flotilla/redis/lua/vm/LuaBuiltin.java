package dev.flotilla.redis.lua.vm;

/** A built-in Lua function, which is implemented in Java. */
public final class LuaBuiltin extends LuaFunction {
  private static final int SHALLOW_BYTES = 128;

  /**
   * The implementation of a built-in function, which must charge the script's {@link LuaBudget}
   * (its CPU and memory limit) for all work that grows with its input.
   */
  @FunctionalInterface
  public interface Body {
    /** Returns one value, or an {@code Object[]} of several. */
    Object call(LuaArguments arguments);
  }

  final Body body;
  private final Object[] captured;

  /**
   * Creates a function. The {@code captured} values are those that the body retains, and they count
   * as the script's live memory.
   */
  public LuaBuiltin(LuaBudget budget, Body body, Object... captured) {
    super(budget, SHALLOW_BYTES);
    this.body = body;
    this.captured = captured;
  }

  @Override
  void measure(LiveMemory memory) {
    memory.add(SHALLOW_BYTES);
    memory.markAll(captured);
  }
}
