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
 * Splits a line into words by the quoting rules of sh, and expands nothing. Where sh would drop
 * quotes or backslashes that look like data, it refuses JSON, and warns of any other word.
 */
final class ShellWords {
  /** In sh these end a command. Taken as text, they would become keys and values by mistake. */
  private static final String OPERATORS = "|&;<>";

  /** A part of a word without any of these needs no quotes. */
  private static final String NEED_QUOTES = OPERATORS + " \t\n'\"\\#$`*?~!()";

  /** What {@code printf %q} puts a backslash before. */
  private static final String ESCAPABLE = NEED_QUOTES + "[]{},^";

  private static final int MAX_SHOWN = 200;

  private final String line;
  private final char[] characters;
  private final List<String> words = new ArrayList<>();
  private int at;
  private boolean continued;
  private @Nullable CommandFailure refusal;
  private @Nullable String warning;

  /** Where JSON was last looked for. The words within one pair of brackets share that place. */
  private int checkedForJson = -1;

  /** How many unquoted brackets are open, and where the word with the first one begins. */
  private int brackets;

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
   * @param line may have several lines, if each but the last {@linkplain #isContinued is continued}
   * @param warn is told of the first word that has lost characters
   * @throws CommandFailure for an open quote, an operator of sh outside quotes, or JSON that would
   *     lose its quotes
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

  /** Whether the next line belongs to this one, even if this one will be refused. */
  static boolean isContinued(String line) {
    return line.endsWith("\\") && new ShellWords(line).continued;
  }

  private static boolean isBlank(char c) {
    return c == ' ' || c == '\t';
  }

  /** Skips a backslash at the end of a line. */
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

  /** Whether an object or an array begins here, bare or in double quotes, and ends with a word. */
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

    /** Whether its quotes look like data, should it have unquoted text too. */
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
      // Scripts quote what they insert into a key, as in user/"42", whether it needs that or not.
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
      // SQL and CSV double a quote to keep it.
      losesCharacters |= at < line.length() && line.charAt(at) == quote;
      oddQuotes |= !needed || wordsAfterQuotes || (brackets > 0 && bracketWord == start);
      hasQuotes = true;
    }

    /** Shows the word in quotes that keep it. JSON goes on to its last bracket. */
    private String quoting() {
      int end = brackets > 0 ? Math.max(line.lastIndexOf('}'), line.lastIndexOf(']')) + 1 : at;
      String typed = line.substring(from, Math.max(at, end));
      return typed.length() > MAX_SHOWN || typed.contains("\n")
          ? "To keep them, put the whole word in single quotes."
          : "To keep them, write: '" + typed.replace("'", "'\\''") + "'";
    }
  }
}
