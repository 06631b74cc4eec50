package dev.flotilla.redis.lua.vm;

import dev.flotilla.redis.lua.vm.LuaLexer.Kind;
import dev.flotilla.redis.lua.vm.LuaLexer.Token;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.luaj.vm2.Lua;
import org.luaj.vm2.LuaValue;
import org.luaj.vm2.Prototype;
import org.luaj.vm2.compiler.LuaC;

/**
 * Compiles Lua 5.1 source with LuaJ, which is a compiler for Lua 5.2.
 *
 * <p>LuaJ receives a rewritten source in which each name, string and number is replaced by a
 * numbered placeholder. As a result, {@code goto} and {@code _ENV} are ordinary names, escapes keep
 * their Lua 5.1 meaning, and LuaJ neither folds constants with its own arithmetic nor sees input on
 * which its lexer loops forever.
 */
public final class LuaCompiler {
  public static final int MAX_SOURCE_BYTES = 1 << 20;

  /** LuaJ miscompiles a function with more than 262,143 constants. */
  static final int MAX_TOKENS = 250_000;

  /** LuaJ takes quadratic time in the number of pending jumps to one target. */
  static final int MAX_BRANCHES = 5000;

  private static final String SYMBOL_STARTS = "+-*/%^#=~<>(){}[];:,.";
  private static final List<String> BRANCH_KEYWORDS = List.of("and", "or", "elseif", "break");
  private static final Pattern LUAJ_ERROR = Pattern.compile(".*?:(\\d+): (.*)", Pattern.DOTALL);

  private final String source;
  private final String chunkName;

  /** The chunk's name as error messages show it. */
  private final String name;

  /** The name, string or number that each placeholder replaces, by placeholder number. */
  private final List<Object> values = new ArrayList<>();

  private final Map<String, Integer> strings = new HashMap<>();
  private final Map<Double, Integer> numbers = new HashMap<>();
  private final StringBuilder rewritten = new StringBuilder();

  /**
   * Whether the source uses the name {@code arg}. In Lua 5.1, a variadic function has an implicit
   * local of that name, which the rewritten source then declares as an extra parameter.
   */
  private boolean usesArgName;

  private LuaCompiler(String source, String chunkName) {
    this.source = source;
    this.chunkName = chunkName;
    this.name = LuaCode.shortName(chunkName);
  }

  /**
   * Compiles source text, but no binary chunk. Throws a {@link LuaError} with Lua's message if the
   * source is invalid or too large.
   */
  public static LuaCode compile(String source, String chunkName, LuaBudget budget) {
    return new LuaCompiler(source, chunkName).compile(budget);
  }

  private LuaCode compile(LuaBudget budget) {
    if (source.length() > MAX_SOURCE_BYTES) {
      throw new LuaError(name + ": chunk has more than " + MAX_SOURCE_BYTES + " bytes");
    }
    budget.chargeSteps(500 + 3L * source.length());
    LuaLexer lexer = new LuaLexer(source, name);
    List<Token> tokens = lexer.tokens(MAX_TOKENS);
    long branches =
        tokens.stream()
            .filter(t -> t.kind() == Kind.SYMBOL && BRANCH_KEYWORDS.contains(t.value()))
            .count();
    if (branches > MAX_BRANCHES) {
      throw new LuaError(
          name + ": chunk has more than " + MAX_BRANCHES + " of 'and', 'or', 'elseif' and 'break'");
    }
    budget.chargeSteps(10L * tokens.size() + branches * branches / 8);
    int[] starts = rewriteSource(tokens, lexer.line());
    SourceStream input = new SourceStream();
    Prototype main;
    try {
      main = LuaC.instance.compile(input, "=");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (RuntimeException | StackOverflowError e) {
      // LuaJ can overflow the stack, because it recurses once per target of an assignment without
      // any limit.
      budget.chargeSteps(e instanceof StackOverflowError ? LuaBudget.COMPILATION_STEPS / 4 : 1000);
      int found = Arrays.binarySearch(starts, input.position - 1);
      int last = found < 0 ? -found - 2 : found;
      throw last < 0 || last >= tokens.size()
          ? syntaxError(e, lexer.line(), "<eof>")
          : syntaxError(e, tokens.get(last).line(), spelling(tokens.get(last)));
    }
    LuaCode code = convert(main);
    budget.allocate(code.bytes());
    return code;
  }

  /** Rewrites the source. Returns the offset of each token in it, followed by its length. */
  private int[] rewriteSource(List<Token> tokens, int lines) {
    usesArgName = tokens.stream().anyMatch(t -> t.kind() == Kind.NAME && t.value().equals("arg"));
    int[] starts = new int[tokens.size() + 1];
    int line = 1;
    boolean inHeader = false;
    for (int i = 0; i < tokens.size(); i++) {
      Token token = tokens.get(i);
      rewritten.repeat('\n', token.line() - line);
      line = token.line();
      starts[i] = rewritten.length();
      if (inHeader && usesArgName && token.is("...") && beginsParameter(tokens.get(i - 1))) {
        rewritten.append(placeholder("arg")).append(',');
      }
      switch (token.kind()) {
        case NAME ->
            rewritten.append(token.value().equals("self") ? "self" : placeholder(token.value()));
        case STRING -> rewritten.append('"').append(placeholder(token.value())).append('"');
        // Numbers normally become string placeholders. After an operand, a number must remain a
        // syntax error, whereas a string would parse as a call.
        case NUMBER ->
            rewritten.append(
                i > 0 && endsOperand(tokens.get(i - 1))
                    ? "0"
                    : '"' + placeholder(token.value()) + '"');
        case SYMBOL -> rewritten.append(symbol((String) token.value()));
      }
      rewritten.append(' ');
      inHeader = token.is("function") || (inHeader && !token.is(")"));
    }
    rewritten.repeat('\n', lines - line);
    starts[tokens.size()] = rewritten.length();
    return starts;
  }

  private static boolean beginsParameter(Token token) {
    return token.is("(") || token.is(",");
  }

  private static boolean endsOperand(Token token) {
    return token.kind() != Kind.SYMBOL || token.is(")") || token.is("]") || token.is("}");
  }

  /**
   * Returns the symbol, or "?" to force a syntax error where LuaJ would skip input: at control
   * characters, and at a first line that starts with '#'.
   */
  private String symbol(String text) {
    boolean known = text.length() > 1 || SYMBOL_STARTS.contains(text);
    return known && !(rewritten.isEmpty() && text.equals("#")) ? text : "?";
  }

  private String placeholder(Object value) {
    int next = values.size();
    Integer known =
        value instanceof Double number
            ? numbers.putIfAbsent(number, next)
            : strings.putIfAbsent((String) value, next);
    if (known == null) {
      values.add(value);
    }
    return "_" + (known == null ? next : known);
  }

  private Object restoreConstant(LuaValue value) {
    if (value.type() != LuaValue.TSTRING) {
      return switch (value.type()) {
        case LuaValue.TNUMBER -> value.todouble();
        case LuaValue.TBOOLEAN -> value.toboolean();
        default -> LuaValues.NIL;
      };
    }
    String text = value.tojstring();
    return text.startsWith("_") && !text.equals("_ENV")
        ? values.get(Integer.parseInt(text, 1, text.length(), 10))
        : text;
  }

  private LuaCode convert(Prototype function) {
    long bytes = 256 + 8L * function.code.length;
    Object[] constants = new Object[function.k.length];
    for (int i = 0; i < constants.length; i++) {
      constants[i] = restoreConstant(function.k[i]);
      bytes += 48 + (constants[i] instanceof String text ? text.length() : 0);
    }
    LuaCode[] functions = new LuaCode[function.p.length];
    for (int i = 0; i < functions.length; i++) {
      functions[i] = convert(function.p[i]);
      bytes += functions[i].bytes();
    }
    LuaCode.Capture[] captures = new LuaCode.Capture[function.upvalues.length];
    for (int i = 0; i < captures.length; i++) {
      var upvalue = function.upvalues[i];
      captures[i] =
          new LuaCode.Capture(
              (String) restoreConstant(upvalue.name),
              upvalue.instack,
              upvalue.idx,
              upvalue.name.tojstring().equals("_ENV"));
      bytes += 72 + captures[i].name().length();
    }
    LuaCode.Local[] locals = new LuaCode.Local[function.locvars.length];
    for (int i = 0; i < locals.length; i++) {
      var local = function.locvars[i];
      locals[i] =
          new LuaCode.Local((String) restoreConstant(local.varname), local.startpc, local.endpc);
      bytes += 72 + locals[i].name().length();
    }
    // The main chunk is variadic too, but has no parameters.
    boolean hasArg = usesArgName && function.is_vararg != 0 && function.numparams > 0;
    return new LuaCode(
        chunkName,
        function.code,
        function.lineinfo,
        constants,
        functions,
        captures,
        locals,
        function.numparams - (hasArg ? 1 : 0),
        function.is_vararg != 0,
        hasArg && !usesVarargs(function.code),
        function.maxstacksize,
        bytes + chunkName.length());
  }

  private static boolean usesVarargs(int[] instructions) {
    for (int pc = 0; pc < instructions.length; pc++) {
      int opcode = LuaCode.opcode(instructions[pc]);
      if (opcode == Lua.OP_VARARG) {
        return true;
      }
      // Skip the following word if it is an operand rather than an instruction.
      pc += opcode == Lua.OP_SETLIST && LuaCode.c(instructions[pc]) == 0 ? 1 : 0;
    }
    return false;
  }

  private String spelling(Token token) {
    char first = source.charAt(token.from());
    return first < ' ' || first == 127
        ? "char(" + (int) first + ")"
        : source.substring(token.from(), token.to());
  }

  private LuaError syntaxError(Throwable cause, int line, String near) {
    Matcher error = LUAJ_ERROR.matcher(String.valueOf(cause.getMessage()));
    String at = name + ":" + line + ": ";
    if (!(cause instanceof org.luaj.vm2.LuaError) || !error.matches()) {
      // LuaJ itself crashes while formatting the error for its limits on variables.
      return new LuaError(at + "function has more than 200 local variables or is too complex");
    }
    String problem = error.group(2).replace("<eos>", "<eof>");
    if (problem.startsWith("chunk has too many")) {
      return new LuaError(at + problem);
    } else if (problem.startsWith("unexpected symbol")) {
      problem = "unexpected symbol";
    } else if (problem.equals("syntax error")) {
      problem = "'=' expected";
    } else if (problem.startsWith("no visible label")) {
      problem = "no loop to break";
    }
    // Lua treats a zero byte as no token, and omits the "near" clause.
    return new LuaError(at + problem + (near.equals("char(0)") ? "" : " near '" + near + "'"));
  }

  /**
   * Feeds the rewritten source to LuaJ. After a syntax error, the read position identifies the
   * offending token.
   */
  private final class SourceStream extends InputStream {
    int position;

    @Override
    @SuppressWarnings("InputStreamSlowMultibyteRead") // LuaJ reads single bytes.
    public int read() {
      return position++ < rewritten.length() ? rewritten.charAt(position - 1) : -1;
    }
  }
}
