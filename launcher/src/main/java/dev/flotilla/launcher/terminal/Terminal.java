package dev.flotilla.launcher.terminal;

import dev.flotilla.common.text.OneLine;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Prints a command's output, with colour only on a terminal. The start script detects whether
 * standard output is one, because the JVM can detect that only for input and output together.
 *
 * <p>All text is escaped as it is printed, so a key or a name cannot control the terminal.
 */
public final class Terminal {
  /** The property that the start script sets to {@code true} if standard output is a terminal. */
  public static final String TTY_PROPERTY = "flotilla.tty";

  /**
   * Stands for the escape character in styled text until that is printed. It is half of a surrogate
   * pair, so no text that was decoded from UTF-8 has it.
   */
  private static final String STYLE = "\ud800";

  private static final Pattern STYLE_START = Pattern.compile(STYLE + "(?=\\[\\d{1,2}m)");

  private final PrintStream out;
  private final PrintStream err;
  private final boolean interactive;
  private final boolean colour;
  private int progressWidth;
  private volatile String interruptNotice = "";

  public Terminal(PrintStream out, PrintStream err, boolean interactive, boolean colour) {
    this.out = out;
    this.err = err;
    this.interactive = interactive;
    this.colour = colour;
  }

  /**
   * Returns a terminal for the process's standard streams. Colour is disabled if NO_COLOR is not
   * empty (see no-color.org) or TERM is dumb.
   */
  public static Terminal system(Map<String, String> environment) {
    boolean tty = Boolean.getBoolean(TTY_PROPERTY);
    boolean dumb = "dumb".equals(environment.get("TERM"));
    boolean noColor = !environment.getOrDefault("NO_COLOR", "").isEmpty();
    return new Terminal(System.out, System.err, tty && !dumb, tty && !dumb && !noColor);
  }

  /** Returns a terminal that discards standard output, to suppress text in JSON output mode. */
  public Terminal stderrOnly() {
    return new Terminal(
        new PrintStream(OutputStream.nullOutputStream()),
        err,
        /* interactive= */ false,
        /* colour= */ false);
  }

  public synchronized void line(String text) {
    clearProgress();
    out.println(render(text));
    out.flush();
  }

  /** Clears the screen, and prints a page of a display that refreshes. */
  public synchronized void page(String text) {
    out.print("\u001b[H\u001b[2J");
    line(text);
  }

  /** Prints a stored value and a line feed. A pipe or a file gets the value's exact bytes. */
  public synchronized void value(byte[] value) {
    if (interactive) {
      line(new String(value, StandardCharsets.UTF_8));
    } else {
      out.writeBytes(value);
      line();
    }
  }

  private String render(String text) {
    String escaped = OneLine.printableLines(text);
    return colour ? STYLE_START.matcher(escaped).replaceAll("\u001b") : escaped;
  }

  public void line() {
    line("");
  }

  /** Prints to standard error, so that a pipe receives only the command's output. */
  public synchronized void printErr(String text) {
    clearProgress();
    err.println(render(text));
    err.flush();
  }

  /** Prints a progress line that the next output overwrites, but only on a terminal. */
  public synchronized void progress(String text) {
    if (!interactive) {
      return;
    }
    out.print("\r" + render(text) + " ".repeat(Math.max(0, progressWidth - text.length())));
    out.flush();
    progressWidth = text.length();
  }

  private void clearProgress() {
    if (progressWidth > 0) {
      out.print("\r" + " ".repeat(progressWidth) + "\r");
      progressWidth = 0;
    }
  }

  /**
   * Sets the notice to print if the command is interrupted after this call: what continues or is
   * left incomplete, and what to do about it. An empty string means no notice.
   */
  public void setInterruptNotice(String notice) {
    interruptNotice = notice;
  }

  public String interruptNotice() {
    return interruptNotice;
  }

  /** Returns whether standard output is a terminal whose lines can be overwritten. */
  public boolean isInteractive() {
    return interactive;
  }

  /** Returns standard output for data, such as an export, which is not escaped. */
  public PrintStream out() {
    return out;
  }

  public String bold(String text) {
    return styled("1", text);
  }

  public String dim(String text) {
    return styled("2", text);
  }

  public String green(String text) {
    return styled("32", text);
  }

  public String yellow(String text) {
    return styled("33", text);
  }

  public String red(String text) {
    return styled("31", text);
  }

  public String cyan(String text) {
    return styled("36", text);
  }

  private String styled(String code, String text) {
    return colour ? STYLE + "[" + code + "m" + text + STYLE + "[0m" : text;
  }
}
