package dev.flotilla.redis.lua.vm;

/** A built-in Lua function, which is implemented in Java. */
public final class LuaBuiltin extends LuaFunction {
  private static final int SHALLOW_BYTES = 128;

  /** An implementation, which must charge the budget for all work that grows with its input. */
  @FunctionalInterface
  public interface Body {
    /** Returns one value, or an {@code Object[]} of several. */
    Object call(LuaArguments arguments);
  }

  final Body body;
  private final Object[] captured;

  /** Creates a function. The body retains the {@code captured} values, which count as live. */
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
