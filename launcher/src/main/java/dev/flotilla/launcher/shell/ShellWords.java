package dev.flotilla.launcher.shell;

import dev.flotilla.launcher.exit.CommandFailure;
import java.util.ArrayList;
import java.util.List;

/** Splits a line into words by the quoting rules of sh. It expands nothing. */
final class ShellWords {
  /** In sh these end a command. Taken as text, they would become keys and values by mistake. */
  private static final String OPERATORS = "|&;<>";

  private ShellWords() {}

  /**
   * @throws CommandFailure for an open quote, or an operator of sh outside quotes
   */
  static List<String> split(String line) {
    List<String> words = new ArrayList<>();
    StringBuilder word = new StringBuilder();
    boolean inWord = false;
    char quote = 0;
    for (int at = 0; at < line.length(); at++) {
      char c = line.charAt(at);
      if (c == '\\' && escapes(quote, line, at + 1)) {
        word.append(line.charAt(++at));
        inWord = true;
      } else if (quote != 0) {
        if (c == quote) {
          quote = 0;
        } else {
          word.append(c);
        }
      } else if (c == ' ' || c == '\t') {
        if (inWord) {
          words.add(word.toString());
          word.setLength(0);
        }
        inWord = false;
      } else if (c == '#' && !inWord) {
        break;
      } else if (c == '\'' || c == '"') {
        quote = c;
        inWord = true;
      } else if (c == '\\') {
        throw CommandFailure.usage(
            "The line ends with a backslash.", "Write a command on one line.");
      } else if (OPERATORS.indexOf(c) >= 0) {
        throw CommandFailure.usage(
            "This shell has no pipes, redirections or lists of commands, but the line has " + c,
            "If it belongs to a key or a value, put that in quotes.");
      } else {
        word.append(c);
        inWord = true;
      }
    }
    if (quote != 0) {
      throw CommandFailure.usage("The quote " + quote + " is not closed.", "");
    }
    if (inWord) {
      words.add(word.toString());
    }
    return words;
  }

  private static boolean escapes(char quote, String line, int next) {
    return next < line.length()
        && (quote == 0 || (quote == '"' && "\"\\$`".indexOf(line.charAt(next)) >= 0));
  }
}
