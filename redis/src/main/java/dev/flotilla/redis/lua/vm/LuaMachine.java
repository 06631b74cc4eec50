package dev.flotilla.redis.lua.vm;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;

import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state of the Lua VM for one run of a script: its call stack, globals and budget. A subclass
 * adds the per-run state of the libraries.
 */
public class LuaMachine {
  /** The maximum depth of the Lua call stack. */
  public static final int MAX_DEPTH = 20_000;

  /**
   * The maximum depth of the calls that use the Java stack: metamethods, and calls through pcall,
   * sort, gsub or resume.
   */
  public static final int MAX_JAVA_CALL_DEPTH = 200;

  private static final int ERROR_STEPS = 100;

  private final LuaBudget budget;
  private final LuaTable globals;
  private final LuaTable stringMetatable;
  private final LuaOperators operators;
  private final LuaInterpreter interpreter;

  @Nullable LuaFrame topFrame;
  @Nullable LuaCoroutine coroutine;
  int javaCallDepth;
  private int measurementPauses;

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

  /**
   * Calls a function and returns its results. After an error, the frames remain on the stack, so
   * that the error's position can be reported.
   */
  public final Object call(Object function, Object... arguments) {
    // Use the __call metamethod. If there is none, the error message has no variable to name.
    if (!(function instanceof LuaFunction)) {
      return call(
          operators.callHandler(function, LuaVariable.UNNAMED),
          LuaValues.prepend(function, arguments));
    }
    enterNestedCall();
    Object results;
    if (function instanceof LuaClosure closure) {
      enter(closure, arguments).returnsToJava = true;
      results = interpreter.run();
    } else {
      results = callBuiltin((LuaBuiltin) function, arguments);
    }
    javaCallDepth--;
    return results;
  }

  /** Calls a function like {@link #call}, but returns a {@link LuaError} instead of throwing it. */
  public final Object tryCall(Object function, Object... arguments) {
    LuaFrame caller = topFrame;
    int level = javaCallDepth;
    try {
      return call(function, arguments);
    } catch (LuaError e) {
      unwind(caller, level, e);
      return e;
    }
  }

  /**
   * Runs Lua code while Java holds charged memory that no Lua value references, such as a buffer.
   * Live memory is not measured meanwhile, because the measurement would miss that memory.
   */
  public final <T> T withMemoryMeasurementPaused(Supplier<T> work) {
    measurementPauses++;
    try {
      return work.get();
    } finally {
      measurementPauses--;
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

  /** Converts a number or a numeric string to a number, and returns null for any other value. */
  public final @Nullable Double toNumber(Object value) {
    if (value instanceof String text) {
      budget.chargeSteps(1 + text.length() / 2);
      return LuaNumbers.parse(text);
    }
    return value instanceof Double number ? number : null;
  }

  /** Converts a string or a number to a string, and returns null for any other value. */
  public final @Nullable String toText(Object value) {
    if (value instanceof Double number) {
      return chargeForString(LuaNumbers.formatGeneral(number, LuaNumbers.DIGITS, budget));
    }
    return value instanceof String text ? text : null;
  }

  /**
   * Charges the budget for a string that has already been created, and returns the string. Use this
   * only for strings that cannot be much longer than one that is already charged.
   */
  public final String chargeForString(String text) {
    budget.allocateString(text.length());
    return text;
  }

  /**
   * Returns an error whose message starts with a source position. Level 0 is the running function,
   * and level 1 is its caller.
   */
  public final LuaError error(int level, String message) {
    LuaFrame frame = frameAt(level);
    if (frame != null && frame.function instanceof LuaClosure closure) {
      String name = LuaCode.shortName(closure.code.source());
      return new LuaError(chargeForString(name + ":" + lineOf(frame, closure) + ": " + message));
    }
    return new LuaError(chargeForString(message));
  }

  /** Returns the innermost Lua function's chunk and line, such as {@code @user_script:1}. */
  public final String position() {
    for (LuaFrame frame = topFrame; frame != null; frame = frame.caller) {
      if (frame.function instanceof LuaClosure closure) {
        return closure.code.source() + ":" + lineOf(frame, closure);
      }
    }
    return "";
  }

  final @Nullable LuaFrame frameAt(int level) {
    LuaFrame frame = topFrame;
    for (int i = 0; i < level && frame != null; i++) {
      budget.chargeSteps(1);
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
    budget.allocate(
        LuaFrame.SHALLOW_BYTES + 8L * code.registers() + (long) LuaTable.SLOT_BYTES * extra);
    LuaFrame frame = new LuaFrame(closure, new Object[code.registers()]);
    for (int i = 0; i < code.parameters(); i++) {
      frame.registers[i] = i < arguments.length ? arguments[i] : NIL;
    }
    if (extra > 0) {
      frame.varargs = Arrays.copyOfRange(arguments, code.parameters(), arguments.length);
    }
    if (code.variadic() && code.parameters() < code.registers()) {
      frame.registers[code.parameters()] = code.fillsArgTable() ? argTable(frame.varargs) : NIL;
    }
    push(frame);
    return frame;
  }

  /** Builds Lua 5.1's implicit local {@code arg}, which holds the variable arguments. */
  private LuaTable argTable(Object[] values) {
    budget.chargeSteps(values.length / 2);
    LuaTable table = new LuaTable(budget, values.length, 1);
    for (int i = 0; i < values.length; i++) {
      table.set(i + 1, values[i]);
    }
    table.set("n", (double) values.length);
    return table;
  }

  final Object callBuiltin(LuaBuiltin builtin, Object[] arguments) {
    budget.chargeSteps(2 + arguments.length / 2);
    LuaFrame frame = new LuaFrame(builtin, arguments);
    push(frame);
    Object results = builtin.body.call(new LuaArguments(this, arguments));
    topFrame = frame.caller;
    return results;
  }

  private void push(LuaFrame frame) {
    frame.caller = topFrame;
    frame.depth = topFrame == null ? 1 : topFrame.depth + 1;
    if (frame.depth > MAX_DEPTH) {
      throw new ScriptLimitException(MAX_DEPTH + " nested calls");
    }
    topFrame = frame;
  }

  final Object interpret() {
    return interpreter.run();
  }

  final void enterNestedCall() {
    if (++javaCallDepth > MAX_JAVA_CALL_DEPTH) {
      throw new ScriptLimitException(
          MAX_JAVA_CALL_DEPTH + " nested calls through libraries or metamethods");
    }
  }

  final void unwind(@Nullable LuaFrame frame, int level, LuaError cause) {
    budget.chargeSteps((long) ERROR_STEPS * (1 + javaCallDepth - level));
    if (cause.value() instanceof String message) {
      budget.allocateString(message.length());
    }
    topFrame = frame;
    javaCallDepth = level;
  }

  /**
   * Measures the reachable memory, so that garbage is no longer charged. Call this only between two
   * instructions, when everything in use is reachable from the frames.
   */
  final void measureLiveMemory() {
    if (measurementPauses == 0) {
      LiveMemory memory = new LiveMemory(budget);
      memory.mark(globals);
      memory.mark(topFrame);
      memory.mark(coroutine);
      budget.recordMeasurement(memory.total());
    }
  }
}
