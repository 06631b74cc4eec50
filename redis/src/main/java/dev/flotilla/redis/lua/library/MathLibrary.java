package dev.flotilla.redis.lua.library;

import static dev.flotilla.redis.lua.vm.LuaValues.NONE;

import dev.flotilla.redis.lua.vm.LuaArguments;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaBuiltin;
import dev.flotilla.redis.lua.vm.LuaTable;
import java.util.function.DoubleUnaryOperator;

/**
 * Implements the Lua 5.1 library {@code math} for Redis scripts. The functions use {@link
 * StrictMath}, so that all balancers compute identical results.
 */
final class MathLibrary {
  /** The cost of a transcendental function. */
  private static final int TRANSCENDENTAL_STEPS = 10;

  private MathLibrary() {}

  static LuaTable create(LuaBudget budget) {
    return new LibraryTable(budget)
        .value("pi", Math.PI)
        .value("huge", Double.POSITIVE_INFINITY)
        .function("floor", a -> Math.floor(a.number(1)))
        .function("ceil", a -> Math.ceil(a.number(1)))
        .function("abs", a -> Math.abs(a.number(1)))
        .function("sqrt", a -> Math.sqrt(a.number(1)))
        .function("min", a -> minOrMax(a, -1))
        .function("max", a -> minOrMax(a, 1))
        .function("fmod", MathLibrary::remainder)
        .function("mod", MathLibrary::remainder)
        .function("modf", MathLibrary::modf)
        .function("pow", a -> a.machine().operators().power(a.number(1), a.number(2)))
        .function("exp", transcendental(StrictMath::exp))
        .function("log", transcendental(StrictMath::log))
        .function("log10", transcendental(StrictMath::log10))
        .function("sin", transcendental(StrictMath::sin))
        .function("cos", transcendental(StrictMath::cos))
        .function("tan", transcendental(StrictMath::tan))
        .function("asin", transcendental(StrictMath::asin))
        .function("acos", transcendental(StrictMath::acos))
        .function("atan", transcendental(StrictMath::atan))
        .function("sinh", transcendental(StrictMath::sinh))
        .function("cosh", transcendental(StrictMath::cosh))
        .function("tanh", transcendental(StrictMath::tanh))
        .function("atan2", a -> StrictMath.atan2(a.number(1), a.number(2)))
        .function("deg", a -> a.number(1) / (Math.PI / 180))
        .function("rad", a -> a.number(1) * (Math.PI / 180))
        .function("frexp", MathLibrary::mantissaAndExponent)
        .function("ldexp", a -> Math.scalb(a.number(1), a.integer(2)))
        .function("random", MathLibrary::random)
        .function("randomseed", MathLibrary::seed)
        .buildReadOnly();
  }

  private static LuaBuiltin.Body transcendental(DoubleUnaryOperator function) {
    return arguments -> {
      arguments.budget().chargeSteps(TRANSCENDENTAL_STEPS);
      return function.applyAsDouble(arguments.number(1));
    };
  }

  private static Object minOrMax(LuaArguments arguments, int direction) {
    double best = arguments.number(1);
    for (int n = 2; n <= arguments.count(); n++) {
      double number = arguments.number(n);
      best = direction * number > direction * best ? number : best;
    }
    return best;
  }

  private static Object remainder(LuaArguments arguments) {
    double x = arguments.number(1);
    double y = arguments.number(2);
    arguments.budget().chargeSteps(Math.abs(Math.getExponent(x) - Math.getExponent(y)) / 8);
    return x % y;
  }

  private static Object modf(LuaArguments arguments) {
    double number = arguments.number(1);
    double whole = number < 0 ? Math.ceil(number) : Math.floor(number);
    return new Object[] {whole, Math.copySign(whole == number ? 0 : number - whole, number)};
  }

  private static Object mantissaAndExponent(LuaArguments arguments) {
    double number = arguments.number(1);
    if (number == 0 || !Double.isFinite(number)) {
      return new Object[] {number, 0.0};
    }
    int subnormalShift = Math.abs(number) < Double.MIN_NORMAL ? 64 : 0;
    int exponent = Math.getExponent(Math.scalb(number, subnormalShift)) - subnormalShift + 1;
    return new Object[] {Math.scalb(number, -exponent), (double) exponent};
  }

  /** Implements {@code math.random} with {@code lrand48}, so a seed gives Redis's numbers. */
  private static Object random(LuaArguments arguments) {
    ScriptRun run = ScriptRun.of(arguments);
    long state = run.randomState < 0 ? run.host.randomSeed() : run.randomState;
    run.randomState = (state * 0x5deece66dL + 11) & ((1L << 48) - 1);
    double fraction = (double) ((run.randomState >>> 17) % Integer.MAX_VALUE) / Integer.MAX_VALUE;
    int count = arguments.count();
    if (count == 0) {
      return fraction;
    }
    if (count > 2) {
      throw arguments.error("wrong number of arguments");
    }
    int low = count == 1 ? 1 : arguments.integer(1);
    int high = arguments.integer(count);
    arguments.check(low <= high, count, "interval is empty");
    return Math.floor(fraction * ((double) high - low + 1)) + low;
  }

  private static Object seed(LuaArguments arguments) {
    ScriptRun.of(arguments).randomState =
        Integer.toUnsignedLong(arguments.integer(1)) << 16 | 0x330e;
    return NONE;
  }
}
