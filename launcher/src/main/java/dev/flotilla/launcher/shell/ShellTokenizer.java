package dev.flotilla.launcher.shell;

import dev.flotilla.common.text.ShellWords;
import dev.flotilla.launcher.exit.CommandFailure;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits a line of {@code flotilla shell} into words by the quoting rules of sh, without any
 * expansion. If those rules would drop quotes or backslashes that look like part of the data, a
 * JSON value is rejected and any other word causes a warning.
 */
final class ShellTokenizer {
  /** The operators of sh, rejected outside quotes so that they do not end up in data by mistake. */
  private static final String OPERATORS = "|&;<>";

  /** The characters that need quoting. Quotes around text without any of them are redundant. */
  private static final String NEED_QUOTES = OPERATORS + " \t\n'\"\\#$`*?~!()";

  /** The characters that {@code printf %q} escapes with a backslash. */
  private static final String ESCAPABLE = NEED_QUOTES + "[]{},^";

  private static final int MAX_ECHOED_CHARS = 200;

  private final String line;
  private final List<String> words = new ArrayList<>();
  private int position;
  private boolean continued;
  private @Nullable CommandFailure error;

  /** The number of unquoted brackets that are open. */
  private int bracketDepth;

  /** The start offset of the word that contains the outermost open bracket. */
  private int bracketWordStart;

  private ShellTokenizer(String line) {
    this.line = line;
    while (position < line.length() && line.charAt(position) != '#') {
      if (isBlank(line.charAt(position))) {
        position++;
      } else if (!skipContinuation()) {
        new Word().read();
      }
    }
  }

  /**
   * Splits a command into words. Each line but the last must be {@linkplain #isContinued
   * continued}.
   *
   * @throws CommandFailure for an unclosed quote, an unquoted sh operator, or a word that would
   *     lose quotes or backslashes that look like data
   */
  static List<String> split(String line) {
    ShellTokenizer tokenizer = new ShellTokenizer(line);
    if (tokenizer.error != null) {
      throw tokenizer.error;
    }
    return tokenizer.words;
  }

  /** Returns whether the line ends with a line continuation, even if it is otherwise invalid. */
  static boolean isContinued(String line) {
    return line.endsWith("\\") && new ShellTokenizer(line).continued;
  }

  private static boolean isBlank(char c) {
    return c == ' ' || c == '\t';
  }

  /** Skips a backslash at the end of a line, and returns whether there was one. */
  private boolean skipContinuation() {
    if (line.charAt(position) != '\\'
        || (position + 1 < line.length() && line.charAt(position + 1) != '\n')) {
      return false;
    }
    continued = position + 1 == line.length();
    if (continued) {
      reject(
          "The last line ends with a backslash.",
          "If it belongs to a value, put that in single quotes.");
    }
    position = Math.min(position + 2, line.length());
    return true;
  }

  private void reject(String message, String advice) {
    if (error == null) {
      error = CommandFailure.usage(message, advice);
    }
  }

  private final class Word {
    private final int start = position;
    private final int valueStart = bracketDepth > 0 ? bracketWordStart : position;
    private final StringBuilder text = new StringBuilder();
    private boolean hasUnquotedText;
    private boolean hasQuotes;
    private boolean hasTextAfterQuotes;

    /** Whether the word's quotes look like data. Matters only if it also has unquoted text. */
    private boolean quotesLookLikeData;

    private boolean losesCharacters;

    void read() {
      while (position < line.length() && !isBlank(line.charAt(position))) {
        if (!skipContinuation()) {
          char c = line.charAt(position++);
          switch (c) {
            case '\\' -> readEscaped(line.charAt(position++));
            case '\'', '"' -> readQuoted(c);
            default -> readUnquoted(c);
          }
        }
      }
      if (error == null
          && (losesCharacters
              || (quotesLookLikeData && hasUnquotedText && !line.startsWith("--", start)))) {
        reject("A word would lose its quotes or backslashes. Nothing was run.", quotingAdvice());
      }
      words.add(text.toString());
    }

    private void readEscaped(char c) {
      losesCharacters |= ESCAPABLE.indexOf(c) < 0;
      text.append(c);
    }

    private void readUnquoted(char c) {
      if (OPERATORS.indexOf(c) >= 0) {
        reject(
            "This shell has no pipes, redirections or lists of commands, but the line has " + c,
            "If it belongs to a key or a value, put that in quotes.");
      } else if (c == '{' || c == '[') {
        bracketWordStart = bracketDepth++ == 0 ? start : bracketWordStart;
      } else if (c == '}' || c == ']') {
        bracketDepth = Math.max(0, bracketDepth - 1);
      }
      hasUnquotedText = true;
      hasTextAfterQuotes |= hasQuotes && (c == ',' || Character.isLetterOrDigit(c));
      text.append(c);
    }

    private void readQuoted(char quote) {
      // Treat a quote after a slash as intended: scripts routinely quote what they insert into a
      // key, as in user/"42".
      boolean quotesNeeded = position - 2 >= start && line.charAt(position - 2) == '/';
      while (position < line.length() && line.charAt(position) != quote) {
        if (quote == '\'' || !skipContinuation()) {
          char c = line.charAt(position++);
          if (quote == '"' && c == '\\' && "\"\\$`".indexOf(line.charAt(position)) >= 0) {
            c = line.charAt(position++);
          }
          quotesNeeded |= NEED_QUOTES.indexOf(c) >= 0;
          text.append(c);
        }
      }
      if (position == line.length()) {
        reject("The quote " + quote + " is not closed.", "");
        return;
      }
      position++;
      // A doubled quote is probably an SQL or CSV escape, but sh drops both quotes.
      losesCharacters |= position < line.length() && line.charAt(position) == quote;
      quotesLookLikeData |=
          !quotesNeeded || hasTextAfterQuotes || (bracketDepth > 0 && bracketWordStart == start);
      hasQuotes = true;
    }

    /**
     * Returns advice on how to quote the word so that it is preserved. Inside brackets, the
     * suggestion extends to the line's last closing bracket.
     */
    private String quotingAdvice() {
      int end =
          bracketDepth > 0 ? Math.max(line.lastIndexOf('}'), line.lastIndexOf(']')) + 1 : position;
      String typed = line.substring(valueStart, Math.max(position, end));
      return typed.length() > MAX_ECHOED_CHARS || typed.contains("\n")
          ? "To keep them, put the whole word in single quotes."
          : "To keep them, write: " + ShellWords.quote(typed);
    }
  }
}
