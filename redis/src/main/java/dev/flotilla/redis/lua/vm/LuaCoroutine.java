package dev.flotilla.redis.lua.vm;

import org.jspecify.annotations.Nullable;

/** A Lua coroutine, implemented without a thread as a chain of frames saved at each yield. */
public final class LuaCoroutine extends LuaObject {
  private static final int SHALLOW_BYTES = 48;

  /** The marker result with which {@code coroutine.yield} stops the interpreter. */
  record Yielded(Object values) {}

  private final LuaClosure body;
  private String status = "suspended";

  /** The depth of nested Java calls at the last resume, at which alone the coroutine can yield. */
  private int javaCallDepth;

  /** The coroutine's top frame while it is suspended, or its resumer's top frame while it runs. */
  private @Nullable LuaFrame savedFrame;

  private @Nullable LuaCoroutine resumer;

  /** Creates a coroutine, and charges its memory to the script's budget. */
  public LuaCoroutine(LuaBudget budget, LuaClosure body) {
    super(budget, SHALLOW_BYTES);
    this.body = body;
  }

  public static Object running(LuaMachine machine) {
    return machine.coroutine == null ? LuaValues.NIL : machine.coroutine;
  }

  /** Returns the result that a built-in function must return to suspend the running coroutine. */
  public static Object suspend(LuaMachine machine, Object[] values) {
    if (machine.coroutine == null || machine.coroutine.javaCallDepth != machine.javaCallDepth) {
      throw new LuaError("attempt to yield across metamethod/C-call boundary");
    }
    return new Yielded(values);
  }

  public String status(LuaMachine machine) {
    return machine.coroutine == this ? "running" : status;
  }

  /** Resumes the coroutine. Returns the values that it yields or returns, or a {@link LuaError}. */
  public Object resume(LuaMachine machine, Object[] arguments) {
    if (!status.equals("suspended")) {
      return new LuaError("cannot resume " + status(machine) + " coroutine");
    }
    LuaFrame suspended = savedFrame;
    LuaFrame caller = machine.topFrame;
    int callerJavaCallDepth = machine.javaCallDepth;
    machine.enterNestedCall();
    javaCallDepth = machine.javaCallDepth;
    status = "normal";
    savedFrame = caller;
    resumer = machine.coroutine;
    machine.coroutine = this;
    machine.topFrame = suspended;
    Object results;
    try {
      if (suspended == null) {
        machine.enter(body, arguments).returnsToJava = true;
      } else {
        suspended.receive(arguments);
      }
      results = machine.interpret();
    } catch (LuaError e) {
      machine.unwind(null, callerJavaCallDepth, e);
      results = e;
    }
    status = results instanceof Yielded ? "suspended" : "dead";
    savedFrame = machine.topFrame;
    machine.topFrame = caller;
    machine.javaCallDepth = callerJavaCallDepth;
    machine.coroutine = resumer;
    resumer = null;
    return results instanceof Yielded yielded ? yielded.values() : results;
  }

  @Override
  String type() {
    return "thread";
  }

  @Override
  void measure(LiveMemory memory) {
    memory.add(SHALLOW_BYTES);
    memory.mark(body);
    memory.mark(savedFrame);
    memory.mark(resumer);
  }
}
