package dev.flotilla.launcher.shell;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.json.Json;
import dev.flotilla.text.OneLine;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;

/**
 * Splits a line of {@code flotilla shell} into words by the quoting rules of sh, without any
 * expansion. If those rules would drop quotes or backslashes that look like part of the data, a
 * JSON value is rejected and any other word causes a warning.
 */
final class ShellWords {
  /**
   * The characters that are operators in sh. They are rejected outside quotes, because they would
   * otherwise end up in keys and values by mistake.
   */
  private static final String OPERATORS = "|&;<>";

  /** The characters that need quoting. Quotes around text without any of them are redundant. */
  private static final String NEED_QUOTES = OPERATORS + " \t\n'\"\\#$`*?~!()";

  /** The characters that {@code printf %q} escapes with a backslash. */
  private static final String ESCAPABLE = NEED_QUOTES + "[]{},^";

  private static final int MAX_SHOWN = 200;

  private final String line;
  private final char[] characters;
  private final List<String> words = new ArrayList<>();
  private int at;
  private boolean continued;
  private @Nullable CommandFailure refusal;
  private @Nullable String warning;

  /**
   * The offset of the last check for JSON. All words within one pair of brackets have the same
   * offset, so the check is not repeated for them.
   */
  private int checkedForJson = -1;

  /** The number of unquoted brackets that are open. */
  private int brackets;

  /** The start offset of the word that contains the outermost open bracket. */
  private int bracketWord;

  private ShellWords(String line) {
    this.line = line;
    characters = line.toCharArray();
    while (at < line.length() && line.charAt(at) != '#') {
      if (isBlank(line.charAt(at))) {
        at++;
      } else if (!skipLineBreak()) {
        new Word().read();
      }
    }
  }

  /**
   * Splits a command into words.
   *
   * @param line the command, which may span several lines if each but the last {@linkplain
   *     #isContinued is continued}
   * @param warn receives a warning about the first word that lost quotes or backslashes
   * @throws CommandFailure for an unclosed quote, an unquoted sh operator, or JSON that would lose
   *     its quotes
   */
  static List<String> split(String line, Consumer<String> warn) {
    ShellWords read = new ShellWords(line);
    if (read.refusal != null) {
      throw read.refusal;
    }
    if (read.warning != null) {
      warn.accept(read.warning);
    }
    return read.words;
  }

  /**
   * Returns whether the line ends with a line continuation, even if the line is otherwise invalid.
   */
  static boolean isContinued(String line) {
    return line.endsWith("\\") && new ShellWords(line).continued;
  }

  private static boolean isBlank(char c) {
    return c == ' ' || c == '\t';
  }

  /**
   * Skips a line continuation (a backslash at the end of a line), and returns whether there was
   * one.
   */
  private boolean skipLineBreak() {
    if (line.charAt(at) != '\\' || (at + 1 < line.length() && line.charAt(at + 1) != '\n')) {
      return false;
    }
    continued = at + 1 == line.length();
    if (continued) {
      refuse(
          "The last line ends with a backslash.",
          "If it belongs to a value, put that in single quotes.");
    }
    at = Math.min(at + 2, line.length());
    return true;
  }

  /**
   * Returns whether a JSON object or array, unquoted or in double quotes, starts at the given
   * offset and ends at a word boundary.
   */
  private boolean beginsJson(int word) {
    boolean isQuoted = line.startsWith("\"", word);
    int start = isQuoted ? word + 1 : word;
    if (!line.startsWith("{", start) && !line.startsWith("[", start)) {
      return false;
    }
    try (JsonParser parser = Json.MAPPER.createParser(characters, start, line.length() - start)) {
      parser.nextToken();
      parser.skipChildren();
      int end = start + (int) parser.currentLocation().getCharOffset() + (isQuoted ? 1 : 0);
      return end >= line.length() || isBlank(line.charAt(end));
    } catch (JacksonException _) {
      return false;
    }
  }

  private void refuse(String message, String advice) {
    if (refusal == null) {
      refusal = CommandFailure.usage(message, advice);
    }
  }

  private final class Word {
    private final int start = at;
    private final int from = brackets > 0 ? bracketWord : at;
    private final StringBuilder text = new StringBuilder();
    private boolean hasBareText;
    private boolean hasQuotes;
    private boolean wordsAfterQuotes;

    /**
     * Whether the word's quotes look like data rather than shell quoting. Matters only if the word
     * also has unquoted text.
     */
    private boolean oddQuotes;

    private boolean losesCharacters;

    void read() {
      while (at < line.length() && !isBlank(line.charAt(at))) {
        if (!skipLineBreak()) {
          char c = line.charAt(at++);
          switch (c) {
            case '\\' -> escaped(line.charAt(at++));
            case '\'', '"' -> quoted(c);
            default -> bare(c);
          }
        }
      }
      if (refusal == null
          && (losesCharacters || (oddQuotes && hasBareText && !line.startsWith("--", start)))) {
        if (from != checkedForJson && beginsJson(from)) {
          refuse("A word would lose its quotes or backslashes. Nothing was run.", quoting());
        } else if (warning == null) {
          String read =
              text.length() > MAX_SHOWN
                  ? ""
                  : ", and is read as " + OneLine.printable(text.toString());
          warning = "A word loses its quotes or backslashes, as in sh" + read + ". " + quoting();
        }
        checkedForJson = from;
      }
      words.add(text.toString());
    }

    private void escaped(char c) {
      losesCharacters |= ESCAPABLE.indexOf(c) < 0;
      text.append(c);
    }

    private void bare(char c) {
      if (OPERATORS.indexOf(c) >= 0) {
        refuse(
            "This shell has no pipes, redirections or lists of commands, but the line has " + c,
            "If it belongs to a key or a value, put that in quotes.");
      } else if (c == '{' || c == '[') {
        bracketWord = brackets++ == 0 ? start : bracketWord;
      } else if (c == '}' || c == ']') {
        brackets = Math.max(0, brackets - 1);
      }
      hasBareText = true;
      wordsAfterQuotes |= hasQuotes && (c == ',' || Character.isLetterOrDigit(c));
      text.append(c);
    }

    private void quoted(char quote) {
      // Treat a quote after a slash as intended: scripts routinely quote what they insert into a
      // key, as in user/"42".
      boolean needed = at - 2 >= start && line.charAt(at - 2) == '/';
      while (at < line.length() && line.charAt(at) != quote) {
        if (quote == '\'' || !skipLineBreak()) {
          char c = line.charAt(at++);
          if (quote == '"' && c == '\\' && "\"\\$`".indexOf(line.charAt(at)) >= 0) {
            c = line.charAt(at++);
          }
          needed |= NEED_QUOTES.indexOf(c) >= 0;
          text.append(c);
        }
      }
      if (at == line.length()) {
        refuse("The quote " + quote + " is not closed.", "");
        return;
      }
      at++;
      // A doubled quote is probably an SQL or CSV escape, but sh drops both quotes.
      losesCharacters |= at < line.length() && line.charAt(at) == quote;
      oddQuotes |= !needed || wordsAfterQuotes || (brackets > 0 && bracketWord == start);
      hasQuotes = true;
    }

    /**
     * Returns advice on how to quote the word so that it is preserved. Inside brackets, the
     * suggestion extends to the line's last closing bracket.
     */
    private String quoting() {
      int end = brackets > 0 ? Math.max(line.lastIndexOf('}'), line.lastIndexOf(']')) + 1 : at;
      String typed = line.substring(from, Math.max(at, end));
      return typed.length() > MAX_SHOWN || typed.contains("\n")
          ? "To keep them, put the whole word in single quotes."
          : "To keep them, write: '" + typed.replace("'", "'\\''") + "'";
    }
  }
}
