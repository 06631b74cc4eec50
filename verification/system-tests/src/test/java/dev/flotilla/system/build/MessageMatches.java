package dev.flotilla.system.build;

import com.sun.source.tree.AssignmentTree;
import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.CaseTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ParenthesizedTree;
import com.sun.source.tree.SwitchExpressionTree;
import com.sun.source.tree.SwitchTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * Finds the places where source code examines the text of a message. Either of two signs is enough:
 * the examined text comes from something that is named like a message, or the text that is looked
 * for is prose.
 */
final class MessageMatches {
  private static final Set<String> SEARCHES =
      Set.of(
          "contains",
          "containsValue",
          "startsWith",
          "endsWith",
          "indexOf",
          "lastIndexOf",
          "matches",
          "regionMatches",
          "split",
          "replace",
          "replaceFirst",
          "replaceAll");
  private static final Set<String> COMPARISONS =
      Set.of("equals", "equalsIgnoreCase", "contentEquals", "compareTo");

  /** The methods that return the text that they are given, or a part of it. */
  private static final Pattern CONVERSION =
      Pattern.compile(
          "valueOf|toString(Utf8)?|to(Lower|Upper)Case|strip\\w*|trim|substring|replace\\w*|text|get|orElse\\w*|requireNonNull\\w*");

  private static final String NOUNS =
      "message|msg|reason|problem|detail|description|failure|error|refusal|rejection|cause|warning|advice|remedy|explanation";
  private static final Pattern MESSAGE =
      Pattern.compile("(?i).*(" + NOUNS + ")(Text|Body)?|e|describe");
  private static final Pattern PROSE =
      Pattern.compile("(?s).*([A-Za-z]{2}[:,]? [a-z]|[a-z]{2} [A-Z]| [a-z]{3,} ).*|[A-Z]{3,} ");
  private static final Pattern CONSTANT = Pattern.compile("[A-Z][A-Z0-9_]+");

  /** Matches what looks for no word, but for punctuation or white space. */
  private static final Pattern WORDLESS = Pattern.compile("(\\\\[A-Za-z](\\{\\w+})?|[^A-Za-z])*");

  private static final Pattern SCRIPT_MATCH =
      Pattern.compile(
          ("(?i)(NOUN)\\)?\\??\\.(to\\w+\\(\\)\\.)?(includes|startsWith|endsWith|indexOf|match|search)\\([^)]*\\)"
                  + "|\\.(test|exec)\\([\\w.?]*(NOUN)\\)"
                  + "|\\.(includes|startsWith|endsWith|indexOf)\\(PROSE\\)|[=!]== PROSE|case PROSE"
                  + "|/[^/\\n'`]*[a-z]{2} [a-z][^/\\n'`]*/[a-z]*\\.(test|exec)\\(")
              .replace("NOUN", NOUNS)
              .replace("PROSE", "['`\"][^'`\"\\n]*[a-z]{2} [a-z][^'`\"\\n]*['`\"]"));
  private static final Pattern SHELL_MATCH =
      Pattern.compile(
          "grep( -\\w+)* ['\"][^'\"\\n]*['\"]|[=!][=~] \\*?['\"][^'\"\\n]*[a-z]{2} [a-z][^'\"\\n]*['\"]|\\*['\"][^'\"\\n]*[a-z]{2} [a-z][^'\"\\n]*['\"]\\*");

  /** The initializers of constants, by the names of their file and of the field. */
  private final Map<String, Tree> constants = new HashMap<>();

  private final List<String> found = new ArrayList<>();

  private MessageMatches() {}

  /** Returns a line for each match in the files, which are given by their paths. */
  static List<String> in(Map<String, String> files) throws IOException {
    MessageMatches matches = new MessageMatches();
    List<JavaFileObject> java = new ArrayList<>();
    files.forEach((path, text) -> {
      if (path.endsWith(".java")) {
        java.add(SimpleJavaFileObject.forSource(URI.create("file:///" + path), text));
      } else {
        (path.endsWith(".js") ? SCRIPT_MATCH : SHELL_MATCH)
            .matcher(text)
            .results()
            .forEach(match -> matches.found.add(name(path) + ": " + match.group()));
      }
    });
    if (!java.isEmpty()) {
      JavacTask compiler =
          (JavacTask)
              ToolProvider.getSystemJavaCompiler().getTask(null, null, null, null, null, java);
      Iterable<? extends CompilationUnitTree> units = compiler.parse();
      units.forEach(matches::collectConstants);
      units.forEach(unit -> matches.new Finder(name(unit)).scan(unit, null));
    }
    return matches.found;
  }

  private static String name(CompilationUnitTree unit) {
    return name(unit.getSourceFile().getName());
  }

  private static String name(String path) {
    return path.replaceAll(".*/|\\.java$", "");
  }

  private void collectConstants(CompilationUnitTree unit) {
    String file = name(unit);
    new TreeScanner<@Nullable Void, @Nullable Void>() {
      @Override
      public @Nullable Void visitMethod(MethodTree method, @Nullable Void unused) {
        return null;
      }

      @Override
      public @Nullable Void visitVariable(VariableTree field, @Nullable Void unused) {
        if (field.getInitializer() != null
            && CONSTANT.matcher(field.getName()).matches()
            && String.valueOf(field.getType()).matches("(\\w+<)?(String|Pattern|ByteString)>?")) {
          constants.put(file + "." + field.getName(), field.getInitializer());
        }
        return null;
      }
    }.scan(unit, null);
  }

  private final class Finder extends TreeScanner<@Nullable Void, @Nullable Void> {
    private final String file;

    /** The variables of the current method that a message has been assigned to. */
    private final Set<String> messages = new HashSet<>();

    Finder(String file) {
      this.file = file;
    }

    @Override
    public @Nullable Void visitMethod(MethodTree method, @Nullable Void unused) {
      messages.clear();
      return super.visitMethod(method, null);
    }

    @Override
    public @Nullable Void visitVariable(VariableTree variable, @Nullable Void unused) {
      if (variable.getInitializer() != null
          && String.valueOf(variable.getType()).matches("String|null")
          && isMessage(variable.getInitializer())) {
        messages.add(variable.getName().toString());
      }
      return super.visitVariable(variable, null);
    }

    @Override
    public @Nullable Void visitAssignment(AssignmentTree assignment, @Nullable Void unused) {
      if (isMessage(assignment.getExpression())) {
        messages.add(assignment.getVariable().toString());
      }
      return super.visitAssignment(assignment, null);
    }

    @Override
    public @Nullable Void visitSwitch(SwitchTree choice, @Nullable Void unused) {
      checkCases(choice.getExpression(), choice.getCases());
      return super.visitSwitch(choice, null);
    }

    @Override
    public @Nullable Void visitSwitchExpression(
        SwitchExpressionTree choice, @Nullable Void unused) {
      checkCases(choice.getExpression(), choice.getCases());
      return super.visitSwitchExpression(choice, null);
    }

    private void checkCases(ExpressionTree text, List<? extends CaseTree> cases) {
      cases.stream()
          .flatMap(each -> each.getExpressions().stream())
          .filter(label -> compares(text, label))
          .forEach(label -> found.add(file + ": case " + label));
    }

    @Override
    public @Nullable Void visitMemberReference(
        MemberReferenceTree reference, @Nullable Void unused) {
      String method = reference.getName().toString();
      ExpressionTree receiver = reference.getQualifierExpression();
      if ((SEARCHES.contains(method) && isMessage(receiver))
          || (COMPARISONS.contains(method)
              && PROSE.matcher(constantText(receiver, file)).matches())) {
        found.add(file + ": " + reference);
      }
      return super.visitMemberReference(reference, null);
    }

    @Override
    public @Nullable Void visitMethodInvocation(MethodInvocationTree call, @Nullable Void unused) {
      if (call.getMethodSelect() instanceof MemberSelectTree select
          && !call.getArguments().isEmpty()) {
        String method = select.getIdentifier().toString();
        boolean isStatic = select.getExpression().toString().matches("Objects|Pattern");
        ExpressionTree left = isStatic ? call.getArguments().getFirst() : select.getExpression();
        ExpressionTree right =
            isStatic ? call.getArguments().getLast() : call.getArguments().getFirst();
        if (COMPARISONS.contains(method) && (compares(left, right) || compares(right, left))) {
          Tree sought = constantText(right, file).isEmpty() && isMessage(right) ? left : right;
          found.add(file + ": " + method + "(" + sought + ")");
        } else if (SEARCHES.contains(method)
            && (searches(left, right)
                || ((method.equals("contains") || isStatic) && compares(right, left)))) {
          found.add(file + ": " + method + "(" + right + ")");
        } else if (method.equals("matcher") && searches(right, left)) {
          found.add(file + ": " + left + ".matcher");
        }
      }
      return super.visitMethodInvocation(call, null);
    }

    /** Comparing two messages, as to log a problem only once, depends on no wording. */
    private boolean compares(ExpressionTree text, ExpressionTree sought) {
      String constant = constantText(sought, file);
      return PROSE.matcher(constant).matches()
          || (isMessage(text)
              && ((!WORDLESS.matcher(constant).matches() && !CONSTANT.matcher(constant).matches())
                  || sought.toString().matches(".*\\b[A-Z][A-Z_]+\\.\\w+\\(\\)")));
    }

    private boolean searches(ExpressionTree text, ExpressionTree sought) {
      String constant = constantText(sought, file);
      return PROSE.matcher(constant).matches()
          || ((isMessage(text) || text.toString().matches("(.*\\.)?text\\(reply\\)"))
              && (constant.isEmpty()
                  || !WORDLESS.matcher(constant).matches()
                  || !(sought instanceof LiteralTree)));
    }

    private boolean isMessage(Tree tree) {
      return switch (tree) {
        case IdentifierTree variable ->
            messages.contains(variable.toString())
                || (MESSAGE.matcher(variable.getName()).matches()
                    && Character.isLowerCase(variable.getName().charAt(0)));
        case MemberSelectTree member ->
            MESSAGE.matcher(member.getIdentifier()).matches()
                && Character.isLowerCase(member.getIdentifier().charAt(0));
        case MethodInvocationTree call ->
            isMessage(call.getMethodSelect())
                || call.toString().matches(".*\\.(text|getText)\\(\\)")
                || (call.getMethodSelect() instanceof MemberSelectTree select
                    && CONVERSION.matcher(select.getIdentifier()).matches()
                    && (isMessage(select.getExpression())
                        || (Character.isUpperCase(select.toString().charAt(0))
                            && call.getArguments().stream().anyMatch(this::isMessage))));
        case ParenthesizedTree inner -> isMessage(inner.getExpression());
        case BinaryTree sum -> isMessage(sum.getLeftOperand()) || isMessage(sum.getRightOperand());
        case ConditionalExpressionTree choice ->
            isMessage(choice.getTrueExpression()) || isMessage(choice.getFalseExpression());
        default -> false;
      };
    }
  }

  /** Returns the literals that make up an expression, also those in the constants that it names. */
  private String constantText(Tree expression, String file) {
    return switch (expression) {
      case ParenthesizedTree inner -> constantText(inner.getExpression(), file);
      case LiteralTree literal ->
          literal.getValue() instanceof String || literal.getValue() instanceof Character
              ? literal.getValue().toString()
              : "";
      case IdentifierTree name -> constantText(file, name.toString());
      case MemberSelectTree member ->
          constantText(member.getExpression().toString(), member.getIdentifier().toString());
      case BinaryTree sum ->
          constantText(sum.getLeftOperand(), file) + constantText(sum.getRightOperand(), file);
      case MethodInvocationTree call
          when call.getMethodSelect()
              .toString()
              .matches("Pattern\\.(compile|quote)|(Set|List)\\.of|ByteString\\.copyFromUtf8") ->
          String.join(
              "|", call.getArguments().stream().map(each -> constantText(each, file)).toList());
      default -> "";
    };
  }

  private String constantText(String file, String field) {
    Tree initializer = constants.get(file + "." + field);
    return initializer == null ? "" : constantText(initializer, file);
  }
}
