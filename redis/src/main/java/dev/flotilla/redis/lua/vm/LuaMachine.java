package dev.flotilla.redis.lua.vm;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;

import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The calls of one run of one script. A library extends it with its own state for that run. */
public class LuaMachine {
  /** Calls that have not returned. */
  public static final int MAX_DEPTH = 10_000;

  /** Calls that take Java's stack: of metamethods, and through pcall, sort, gsub or resume. */
  public static final int MAX_NESTING = 200;

  private static final int ERROR_STEPS = 100;

  private final LuaBudget budget;
  private final LuaTable globals;
  private final LuaTable stringMetatable;
  private final LuaOperators operators;
  private final LuaInterpreter interpreter;

  @Nullable LuaFrame top;
  @Nullable LuaCoroutine coroutine;
  int nesting;
  private int unreachableHolders;

  @SuppressWarnings("this-escape") // The helpers only store the reference.
  public LuaMachine(LuaBudget budget, LuaTable globals, LuaTable stringMetatable) {
    this.budget = budget;
    this.globals = globals;
    this.stringMetatable = stringMetatable;
    this.operators = new LuaOperators(this, budget);
    this.interpreter = new LuaInterpreter(this, budget, operators);
  }

  public final LuaBudget budget() {
    return budget;
  }

  public final LuaTable globals() {
    return globals;
  }

  public final LuaOperators operators() {
    return operators;
  }

  /** Calls a function and returns its results. After an error, the calls stay for its position. */
  public final Object call(Object function, Object... arguments) {
    if (!(function instanceof LuaFunction)) {
      return call(
          operators.callHandler(function, LuaVariable.UNNAMED),
          LuaValues.prepend(function, arguments));
    }
    nest();
    Object results;
    if (function instanceof LuaClosure closure) {
      enter(closure, arguments).returnsToJava = true;
      results = interpreter.run();
    } else {
      results = callBuiltin((LuaBuiltin) function, arguments);
    }
    nesting--;
    return results;
  }

  /** Like {@link #call}, but returns the {@link LuaError} in place of results if there is one. */
  public final Object tryCall(Object function, Object... arguments) {
    LuaFrame caller = top;
    int level = nesting;
    try {
      return call(function, arguments);
    } catch (LuaError e) {
      unwind(caller, level, e);
      return e;
    }
  }

  /** Runs Lua code while Java holds memory that no Lua value reaches, such as a buffer. */
  public final <T> T holdingMemory(Supplier<T> work) {
    unreachableHolders++;
    try {
      return work.get();
    } finally {
      unreachableHolders--;
    }
  }

  public final @Nullable LuaTable metatableOf(Object value) {
    if (value instanceof LuaTable table) {
      return table.metatable();
    }
    return value instanceof String ? stringMetatable : null;
  }

  public final Object metamethod(Object value, String event) {
    LuaTable metatable = metatableOf(value);
    return metatable == null ? NIL : metatable.get(event);
  }

  /** A number, or a string that reads as one. */
  public final @Nullable Double toNumber(Object value) {
    if (value instanceof String text) {
      budget.step(1 + text.length() / 2);
      return LuaNumbers.parse(text);
    }
    return value instanceof Double number ? number : null;
  }

  /** A string, or a number as a string. */
  public final @Nullable String toText(Object value) {
    if (value instanceof Double number) {
      return counted(LuaNumbers.general(number, LuaNumbers.DIGITS, budget));
    }
    return value instanceof String text ? text : null;
  }

  /** Charges for a new string that cannot be much longer than one that has been paid for. */
  public final String counted(String text) {
    budget.allocateString(text.length());
    return text;
  }

  /** An error that starts with the position of a call. Level 0 runs, and level 1 has called it. */
  public final LuaError error(int level, String message) {
    LuaFrame frame = frameAt(level);
    if (frame != null && frame.function instanceof LuaClosure closure) {
      String name = LuaCode.shortName(closure.code.source());
      return new LuaError(counted(name + ":" + lineOf(frame, closure) + ": " + message));
    }
    return new LuaError(counted(message));
  }

  /** The chunk and line that the innermost Lua function has reached, as {@code @user_script:1}. */
  public final String position() {
    for (LuaFrame frame = top; frame != null; frame = frame.caller) {
      if (frame.function instanceof LuaClosure closure) {
        return closure.code.source() + ":" + lineOf(frame, closure);
      }
    }
    return "";
  }

  final @Nullable LuaFrame frameAt(int level) {
    LuaFrame frame = top;
    for (int i = 0; i < level && frame != null; i++) {
      budget.step(1);
      frame = frame.caller;
    }
    return frame;
  }

  private static int lineOf(LuaFrame frame, LuaClosure closure) {
    return closure.code.lines()[Math.max(0, frame.pc - 1)];
  }

  final LuaFrame enter(LuaClosure closure, Object[] arguments) {
    LuaCode code = closure.code;
    int extra = code.variadic() ? Math.max(0, arguments.length - code.parameters()) : 0;
    budget.allocate(LuaFrame.BYTES + 8L * code.registers() + (long) LuaTable.SLOT_BYTES * extra);
    LuaFrame frame = new LuaFrame(closure, new Object[code.registers()]);
    for (int i = 0; i < code.parameters(); i++) {
      frame.registers[i] = i < arguments.length ? arguments[i] : NIL;
    }
    if (extra > 0) {
      frame.varargs = Arrays.copyOfRange(arguments, code.parameters(), arguments.length);
    }
    if (code.variadic() && code.parameters() < code.registers()) {
      frame.registers[code.parameters()] = code.fillsArg() ? argTable(frame.varargs) : NIL;
    }
    push(frame);
    return frame;
  }

  private LuaTable argTable(Object[] values) {
    budget.step(values.length / 2);
    LuaTable table = new LuaTable(budget, values.length, 1);
    for (int i = 0; i < values.length; i++) {
      table.set(i + 1, values[i]);
    }
    table.set("n", (double) values.length);
    return table;
  }

  final Object callBuiltin(LuaBuiltin builtin, Object[] arguments) {
    budget.step(2 + arguments.length / 2);
    LuaFrame frame = new LuaFrame(builtin, arguments);
    push(frame);
    Object results = builtin.body.call(new LuaArguments(this, arguments));
    top = frame.caller;
    return results;
  }

  private void push(LuaFrame frame) {
    frame.caller = top;
    frame.depth = top == null ? 1 : top.depth + 1;
    if (frame.depth > MAX_DEPTH) {
      throw new ScriptLimitException(MAX_DEPTH + " nested calls");
    }
    top = frame;
  }

  final Object interpret() {
    return interpreter.run();
  }

  final void nest() {
    if (++nesting > MAX_NESTING) {
      throw new ScriptLimitException(
          MAX_NESTING + " nested calls through libraries or metamethods");
    }
  }

  final void unwind(@Nullable LuaFrame frame, int level, LuaError cause) {
    budget.step((long) ERROR_STEPS * (1 + nesting - level));
    if (cause.value() instanceof String message) {
      budget.allocateString(message.length());
    }
    top = frame;
    nesting = level;
  }

  /** Stops counting garbage. Between two instructions, the frames reach all that is in use. */
  final void measure() {
    if (unreachableHolders == 0) {
      LiveMemory memory = new LiveMemory(budget);
      memory.reach(globals);
      memory.reach(top);
      memory.reach(coroutine);
      budget.measured(memory.total());
    }
  }
}
