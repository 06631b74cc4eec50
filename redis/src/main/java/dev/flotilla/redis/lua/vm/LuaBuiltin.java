package dev.flotilla.redis.lua.vm;

/** A function of a library. */
public final class LuaBuiltin extends LuaFunction {
  private static final int BYTES = 128;

  /** What the function does. It charges the budget for all work that grows with its input. */
  @FunctionalInterface
  public interface Body {
    /** Returns one value, or an {@code Object[]} of several. */
    Object call(LuaArguments arguments);
  }

  final Body body;
  private final Object[] captured;

  /** Makes a function whose body keeps the {@code captured} values alive. */
  public LuaBuiltin(LuaBudget budget, Body body, Object... captured) {
    super(budget, BYTES);
    this.body = body;
    this.captured = captured;
  }

  @Override
  void measure(LiveMemory memory) {
    memory.add(BYTES);
    memory.reachAll(captured);
  }
}
