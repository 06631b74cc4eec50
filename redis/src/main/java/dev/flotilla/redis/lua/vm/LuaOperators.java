package dev.flotilla.redis.lua.vm;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;
import static dev.flotilla.redis.lua.vm.LuaValues.first;
import static dev.flotilla.redis.lua.vm.LuaValues.isTrue;
import static dev.flotilla.redis.lua.vm.LuaValues.typeOf;
import static dev.flotilla.redis.lua.vm.LuaVariable.UNNAMED;
import static java.util.Objects.requireNonNull;

import org.luaj.vm2.Lua;

/**
 * Implements the operators of Lua 5.1, with their coercions, metamethods and errors. An {@code
 * operand} parameter identifies the register, constant or upvalue that a value came from, so that
 * {@link LuaVariable} can name it in an error message.
 */
public final class LuaOperators {
  private static final int MAX_HANDLER_CHAIN = 100;

  private final LuaMachine machine;
  private final LuaBudget budget;

  LuaOperators(LuaMachine machine, LuaBudget budget) {
    this.machine = machine;
    this.budget = budget;
  }

  public Object index(Object target, Object key) {
    return index(target, key, UNNAMED);
  }

  Object index(Object start, Object key, int operand) {
    Object target = start;
    for (int chain = 0; chain < MAX_HANDLER_CHAIN; chain++) {
      if (target instanceof LuaTable table) {
        Object value = table.get(key);
        if (value != NIL || table.metatable() == null) {
          return value;
        }
      }
      Object handler = machine.metamethod(target, "__index");
      if (handler == NIL) {
        if (target instanceof LuaTable) {
          return NIL;
        }
        throw typeError("index", target, chain == 0 ? operand : UNNAMED);
      }
      if (handler instanceof LuaFunction) {
        return first(machine.call(handler, target, key));
      }
      budget.chargeSteps(1);
      target = handler;
    }
    throw machine.error(0, "loop in gettable");
  }

  void assign(Object start, Object key, Object value, int operand) {
    Object target = start;
    for (int chain = 0; chain < MAX_HANDLER_CHAIN; chain++) {
      Object handler = machine.metamethod(target, "__newindex");
      if (target instanceof LuaTable table) {
        if (table.isFrozen()) {
          throw machine.error(0, "Attempt to modify a readonly table");
        }
        if (handler == NIL || table.get(key) != NIL) {
          table.set(checkKey(key), value);
          return;
        }
      } else if (handler == NIL) {
        throw typeError("index", target, chain == 0 ? operand : UNNAMED);
      }
      if (handler instanceof LuaFunction) {
        machine.call(handler, target, key, value);
        return;
      }
      budget.chargeSteps(1);
      target = handler;
    }
    throw machine.error(0, "loop in settable");
  }

  /** Returns the key if it is a valid table key, and raises a Lua error for nil and NaN. */
  public Object checkKey(Object key) {
    if (key == NIL) {
      throw machine.error(0, "table index is nil");
    }
    if (key instanceof Double number && number.isNaN()) {
      throw machine.error(0, "table index is NaN");
    }
    return key;
  }

  Object arithmetic(int opcode, Object left, Object right, int leftOperand, int rightOperand) {
    if (left instanceof Double x && right instanceof Double y) {
      return compute(opcode, x, y);
    }
    Double x = machine.toNumber(left);
    Double y = machine.toNumber(right);
    if (x != null && y != null) {
      return compute(opcode, x, y);
    }
    Object handler = eitherHandler(left, right, metamethodName(opcode));
    if (handler == NIL) {
      throw x == null
          ? typeError("perform arithmetic on", left, leftOperand)
          : typeError("perform arithmetic on", right, rightOperand);
    }
    return first(machine.call(handler, left, right));
  }

  private double compute(int opcode, double x, double y) {
    return switch (opcode) {
      case Lua.OP_ADD -> x + y;
      case Lua.OP_SUB -> x - y;
      case Lua.OP_MUL -> x * y;
      case Lua.OP_DIV -> x / y;
      case Lua.OP_MOD -> x - Math.floor(x / y) * y;
      case Lua.OP_POW -> power(x, y);
      default -> -x;
    };
  }

  /** Computes C's {@code pow}, which differs from Java's when the base is 1 or -1. */
  public double power(double x, double y) {
    budget.chargeSteps(8);
    return x == 1 || (x == -1 && Double.isInfinite(y)) ? 1 : StrictMath.pow(x, y);
  }

  private static String metamethodName(int opcode) {
    return switch (opcode) {
      case Lua.OP_ADD -> "__add";
      case Lua.OP_SUB -> "__sub";
      case Lua.OP_MUL -> "__mul";
      case Lua.OP_DIV -> "__div";
      case Lua.OP_MOD -> "__mod";
      case Lua.OP_POW -> "__pow";
      default -> "__unm";
    };
  }

  double length(Object value, int operand) {
    return switch (value) {
      case String text -> text.length();
      case LuaTable table -> table.length();
      default -> throw typeError("get length of", value, operand);
    };
  }

  /** Concatenates registers from right to left, each run of strings and numbers at once. */
  Object concatenate(Object[] registers, int from, int to) {
    int last = to;
    while (last > from) {
      int start = last + 1;
      while (start > from && isStringOrNumber(registers[start - 1])) {
        start--;
      }
      if (start < last) {
        registers[start] = join(registers, start, last);
        last = start;
      } else {
        Object handler = eitherHandler(registers[last - 1], registers[last], "__concat");
        if (handler == NIL) {
          int invalidRegister = isStringOrNumber(registers[last - 1]) ? last : last - 1;
          throw typeError("concatenate", registers[invalidRegister], invalidRegister);
        }
        registers[last - 1] = first(machine.call(handler, registers[last - 1], registers[last]));
        last--;
      }
    }
    return registers[from];
  }

  private String join(Object[] registers, int from, int to) {
    String[] parts = new String[to - from + 1];
    long length = 0;
    for (int i = 0; i < parts.length; i++) {
      parts[i] = requireNonNull(machine.toText(registers[from + i]));
      length += parts[i].length();
    }
    budget.chargeSteps(parts.length);
    budget.allocateString(length);
    return parts.length == 2 ? parts[0].concat(parts[1]) : String.join("", parts);
  }

  private static boolean isStringOrNumber(Object value) {
    return value instanceof String || value instanceof Double;
  }

  boolean equal(Object left, Object right) {
    if (left instanceof String a && right instanceof String b && a.length() == b.length()) {
      budget.chargeBytesScanned(a.length());
    }
    if (LuaValues.rawEquals(left, right)) {
      return true;
    }
    Object handler = left instanceof LuaTable ? commonHandler(left, right, "__eq") : NIL;
    return handler != NIL && isTrue(first(machine.call(handler, left, right)));
  }

  public boolean less(Object left, Object right) {
    if (left instanceof Double x && right instanceof Double y) {
      return x < y;
    }
    if (left instanceof String a && right instanceof String b) {
      return compare(a, b) < 0;
    }
    Object handler = commonHandler(left, right, "__lt");
    if (handler == NIL) {
      throw orderError(left, right);
    }
    return isTrue(first(machine.call(handler, left, right)));
  }

  boolean lessOrEqual(Object left, Object right) {
    if (left instanceof Double x && right instanceof Double y) {
      return x <= y;
    }
    if (left instanceof String a && right instanceof String b) {
      return compare(a, b) <= 0;
    }
    Object handler = commonHandler(left, right, "__le");
    if (handler != NIL) {
      return isTrue(first(machine.call(handler, left, right)));
    }
    if (commonHandler(left, right, "__lt") == NIL) {
      throw orderError(left, right);
    }
    return !less(right, left);
  }

  private int compare(String a, String b) {
    budget.chargeBytesScanned(Math.min(a.length(), b.length()));
    return a.compareTo(b);
  }

  /** Returns the {@code __call} metamethod of a value that is called but is not a function. */
  LuaFunction callHandler(Object callee, int operand) {
    if (machine.metamethod(callee, "__call") instanceof LuaFunction handler) {
      return handler;
    }
    throw typeError("call", callee, operand);
  }

  private Object eitherHandler(Object left, Object right, String event) {
    Object handler = machine.metamethod(left, event);
    return handler != NIL ? handler : machine.metamethod(right, event);
  }

  private Object commonHandler(Object left, Object right, String event) {
    Object handler = machine.metamethod(left, event);
    return handler != NIL && LuaValues.rawEquals(handler, machine.metamethod(right, event))
        ? handler
        : NIL;
  }

  private LuaError orderError(Object left, Object right) {
    String a = typeOf(left);
    String b = typeOf(right);
    return machine.error(
        0, "attempt to compare " + (a.equals(b) ? "two " + a + " values" : a + " with " + b));
  }

  private LuaError typeError(String action, Object value, int operand) {
    LuaVariable variable = LuaVariable.of(machine.topFrame, operand, budget);
    String type = "a " + typeOf(value) + " value";
    String subject =
        variable == null ? type : variable.kind() + " '" + variable.name() + "' (" + type + ")";
    return machine.error(0, "attempt to " + action + " " + subject);
  }
}
