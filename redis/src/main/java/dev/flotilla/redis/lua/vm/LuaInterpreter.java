package dev.flotilla.redis.lua.vm;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;
import static dev.flotilla.redis.lua.vm.LuaValues.isTrue;
import static java.util.Objects.requireNonNull;

import dev.flotilla.redis.lua.vm.LuaClosure.Upvalue;
import java.util.Arrays;
import org.luaj.vm2.Lua;

/**
 * The bytecode dispatch loop of the Lua VM. Calls between Lua functions do not use the Java stack,
 * so coroutines need no threads. The short names follow Lua's conventions: {@code r} holds the
 * registers, {@code k} holds the constants, and {@code a}, {@code b} and {@code c} are an
 * instruction's operands. The methods of {@link LuaOperators} also take the operand numbers, to
 * name variables in error messages.
 */
final class LuaInterpreter {
  /** A sentinel result which indicates that a call or a return has changed the top frame. */
  private static final Object FRAME_SWITCHED = new Object();

  private final LuaMachine machine;
  private final LuaBudget budget;
  private final LuaOperators operators;

  LuaInterpreter(LuaMachine machine, LuaBudget budget, LuaOperators operators) {
    this.machine = machine;
    this.budget = budget;
    this.operators = operators;
  }

  /** Runs until a frame returns to Java or a coroutine yields. */
  Object run() {
    Object results;
    do {
      results = run(requireNonNull(machine.topFrame));
    } while (results == FRAME_SWITCHED);
    return results;
  }

  private Object run(LuaFrame frame) {
    LuaClosure closure = (LuaClosure) frame.function;
    int[] code = closure.code.instructions();
    Object[] k = closure.code.constants();
    Object[] r = frame.registers;
    int pc = frame.pc;
    while (true) {
      int i = code[pc++];
      frame.pc = pc;
      budget.chargeSteps(1);
      if (budget.shouldMeasureMemory()) {
        machine.measureLiveMemory();
      }
      int a = LuaCode.a(i);
      int b = LuaCode.b(i);
      int c = LuaCode.c(i);
      int opcode = LuaCode.opcode(i);
      switch (opcode) {
        case Lua.OP_MOVE -> r[a] = r[b];
        case Lua.OP_LOADK -> r[a] = k[LuaCode.bx(i)];
        case Lua.OP_LOADBOOL -> {
          r[a] = b != 0;
          pc += c == 0 ? 0 : 1;
        }
        case Lua.OP_LOADNIL -> Arrays.fill(r, a, a + b + 1, NIL);
        case Lua.OP_GETUPVAL -> r[a] = closure.upvalues[b].get();
        case Lua.OP_SETUPVAL -> closure.upvalues[b].slots[closure.upvalues[b].index] = r[a];
        case Lua.OP_GETTABUP ->
            r[a] = operators.index(closure.upvalues[b].get(), operand(r, k, c), upvalueOperand(b));
        case Lua.OP_GETTABLE -> r[a] = operators.index(r[b], operand(r, k, c), b);
        case Lua.OP_SETTABUP ->
            operators.assign(
                closure.upvalues[a].get(), operand(r, k, b), operand(r, k, c), upvalueOperand(a));
        case Lua.OP_SETTABLE -> operators.assign(r[a], operand(r, k, b), operand(r, k, c), a);
        case Lua.OP_NEWTABLE -> r[a] = new LuaTable(budget, decodeSize(b), decodeSize(c));
        case Lua.OP_SELF -> {
          Object self = r[b];
          r[a] = operators.index(self, operand(r, k, c), b);
          r[a + 1] = self;
        }
        case Lua.OP_ADD, Lua.OP_SUB, Lua.OP_MUL, Lua.OP_DIV, Lua.OP_MOD, Lua.OP_POW ->
            r[a] = operators.arithmetic(opcode, operand(r, k, b), operand(r, k, c), b, c);
        case Lua.OP_UNM -> r[a] = operators.arithmetic(opcode, r[b], r[b], b, b);
        case Lua.OP_NOT -> r[a] = !isTrue(r[b]);
        case Lua.OP_LEN -> r[a] = operators.length(r[b], b);
        case Lua.OP_CONCAT -> r[a] = operators.concatenate(r, b, c);
        case Lua.OP_JMP -> {
          pc += LuaCode.jumpOffset(i);
          if (a > 0) {
            frame.closeUpvalues(a - 1);
          }
        }
        case Lua.OP_EQ -> pc += skipCount(operators.equal(operand(r, k, b), operand(r, k, c)), a);
        case Lua.OP_LT -> pc += skipCount(operators.less(operand(r, k, b), operand(r, k, c)), a);
        case Lua.OP_LE ->
            pc += skipCount(operators.lessOrEqual(operand(r, k, b), operand(r, k, c)), a);
        case Lua.OP_TEST -> pc += skipCount(isTrue(r[a]), c);
        case Lua.OP_TESTSET -> {
          if (isTrue(r[b]) == (c != 0)) {
            r[a] = r[b];
          } else {
            pc++;
          }
        }
        case Lua.OP_CALL, Lua.OP_TAILCALL -> {
          Object results = call(frame, a, b - 1, opcode == Lua.OP_TAILCALL);
          if (results == FRAME_SWITCHED || results instanceof LuaCoroutine.Yielded) {
            return results;
          }
          frame.store(results, a, c - 1);
        }
        case Lua.OP_RETURN -> {
          return returnFrom(frame, b == 2 ? r[a] : frame.take(a, b - 1, budget));
        }
        case Lua.OP_FORPREP -> {
          prepareLoop(r, a);
          pc += LuaCode.jumpOffset(i);
        }
        case Lua.OP_FORLOOP -> {
          double step = (Double) r[a + 2];
          double next = (Double) r[a] + step;
          if (step > 0 ? next <= (Double) r[a + 1] : next >= (Double) r[a + 1]) {
            r[a + 3] = r[a] = next;
            pc += LuaCode.jumpOffset(i);
          }
        }
        case Lua.OP_TFORCALL -> frame.store(machine.call(r[a], r[a + 1], r[a + 2]), a + 3, c);
        case Lua.OP_TFORLOOP -> {
          if (r[a + 1] != NIL) {
            r[a] = r[a + 1];
            pc += LuaCode.jumpOffset(i);
          }
        }
        case Lua.OP_SETLIST ->
            setList(
                (LuaTable) r[a],
                c == 0 ? code[pc++] : c,
                frame.take(a + 1, b == 0 ? -1 : b, budget));
        case Lua.OP_CLOSURE -> r[a] = newClosure(frame, closure, LuaCode.bx(i));
        case Lua.OP_VARARG -> frame.store(frame.varargs, a, b - 1);
        default -> throw new IllegalStateException("unknown instruction " + opcode);
      }
    }
  }

  private Object call(LuaFrame frame, int register, int count, boolean tail) {
    Object callee = frame.registers[register];
    Object[] arguments = frame.take(register + 1, count, budget);
    if (!(callee instanceof LuaFunction)) {
      arguments = LuaValues.prepend(callee, arguments);
      callee = operators.callHandler(callee, register);
    }
    if (callee instanceof LuaBuiltin builtin) {
      return machine.callBuiltin(builtin, arguments);
    }
    if (tail) {
      frame.closeUpvalues(0);
      machine.topFrame = frame.caller;
    }
    machine.enter((LuaClosure) callee, arguments).returnsToJava = tail && frame.returnsToJava;
    return FRAME_SWITCHED;
  }

  private Object returnFrom(LuaFrame frame, Object results) {
    frame.closeUpvalues(0);
    machine.topFrame = frame.caller;
    if (frame.returnsToJava) {
      return results;
    }
    requireNonNull(frame.caller).receive(results);
    return FRAME_SWITCHED;
  }

  private void prepareLoop(Object[] r, int a) {
    double start = loopNumber(r[a], "initial value");
    r[a + 1] = loopNumber(r[a + 1], "limit");
    double step = loopNumber(r[a + 2], "step");
    r[a + 2] = step;
    r[a] = start - step;
  }

  private double loopNumber(Object value, String role) {
    Double number = machine.toNumber(value);
    if (number == null) {
      throw machine.error(0, "'for' " + role + " must be a number");
    }
    return number;
  }

  private static void setList(LuaTable table, int batch, Object[] items) {
    int before = (batch - 1) * Lua.LFIELDS_PER_FLUSH;
    table.reserve(before + items.length);
    for (int i = 0; i < items.length; i++) {
      table.set(before + i + 1, items[i]);
    }
  }

  private LuaClosure newClosure(LuaFrame frame, LuaClosure outer, int function) {
    LuaCode code = outer.code.functions()[function];
    Upvalue[] upvalues = new Upvalue[code.captures().length];
    for (int i = 0; i < upvalues.length; i++) {
      LuaCode.Capture capture = code.captures()[i];
      upvalues[i] =
          capture.register() ? frame.capture(capture.index()) : outer.upvalues[capture.index()];
    }
    return new LuaClosure(budget, code, upvalues);
  }

  private static Object operand(Object[] registers, Object[] constants, int index) {
    return index < Lua.BITRK ? registers[index] : constants[index - Lua.BITRK];
  }

  /** Returns the operand number by which an error message finds the name of an upvalue. */
  private static int upvalueOperand(int index) {
    return LuaVariable.FIRST_UPVALUE + index;
  }

  private static int skipCount(boolean outcome, int expected) {
    return outcome == (expected != 0) ? 0 : 1;
  }

  /** Decodes a size hint in Lua's "floating point byte": 3 bits of mantissa, 5 of exponent. */
  private static int decodeSize(int packed) {
    return packed < 8 ? packed : ((packed & 7) + 8) << ((packed >> 3) - 1);
  }
}
