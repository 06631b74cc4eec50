package dev.flotilla.common.text;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Quotes the words of the commands that messages suggest, so that pasting one is safe. */
public final class ShellWords {
  /** A leading {@code =} is excluded, because zsh expands it. */
  private static final Pattern PLAIN = Pattern.compile("[\\w@:./,+-][\\w@:./=,+-]*");

  private ShellWords() {}

  /**
   * Returns the text of a key, a name or a path as one word of a shell command. A word with control
   * characters is written as {@code $'…'}, because those cannot be shown as they are.
   */
  public static String quote(Object word) {
    String text = word.toString();
    if (PLAIN.matcher(text).matches()) {
      return text;
    }
    if (OneLine.printable(text).equals(text)) {
      return "'" + text.replace("'", "'\\''") + "'";
    }
    StringBuilder escaped = new StringBuilder("$'");
    for (byte next : text.getBytes(StandardCharsets.UTF_8)) {
      // A shell that lacks this syntax still reads one word, because no quote is left inside.
      boolean isPlain = next >= ' ' && next <= '~' && next != '\'' && next != '\\';
      escaped.append(isPlain ? Character.toString(next) : "\\%03o".formatted(next & 0xff));
    }
    return escaped.append('\'').toString();
  }

  /**
   * Quotes a path that begins with a {@code ~}, so that the shell puts it in the home directory.
   */
  public static String inHome(String path) {
    String rest = path.replaceFirst("^~[^/]*", "");
    return "$HOME" + (rest.isEmpty() ? "" : quote(rest));
  }

  /** Quotes a command's last word, after {@code --} if it would be taken for an option. */
  public static String operand(String word) {
    return (word.startsWith("-") ? "-- " : "") + quote(word);
  }
}
