package dev.flotilla.launcher.terminal;

import java.io.OutputStream;
import java.io.PrintStream;
import java.util.Map;

/**
 * Prints plain text, with colour only on a terminal. The start script detects whether standard
 * output is a terminal, because the JVM can only tell for input and output together.
 */
public final class Terminal {
  /** Set by the start script to {@code true} when standard output is a terminal. */
  public static final String TTY_PROPERTY = "flotilla.tty";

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

  /** Uses no colour when NO_COLOR is not empty (see no-color.org) or TERM is dumb. */
  public static Terminal system(Map<String, String> environment) {
    boolean tty = Boolean.getBoolean(TTY_PROPERTY);
    boolean dumb = "dumb".equals(environment.get("TERM"));
    boolean refused = !environment.getOrDefault("NO_COLOR", "").isEmpty();
    return new Terminal(System.out, System.err, tty && !dumb, tty && !dumb && !refused);
  }

  /** A terminal that prints only to standard error, for JSON output mode. */
  public Terminal withoutText() {
    return new Terminal(new PrintStream(OutputStream.nullOutputStream()), err, false, false);
  }

  public synchronized void line(String text) {
    clearProgress();
    out.println(text);
    out.flush();
  }

  public void line() {
    line("");
  }

  /** Prints to standard error, so that a pipe receives only the command's output. */
  public synchronized void problem(String text) {
    clearProgress();
    err.println(text);
    err.flush();
  }

  /**
   * Prints a line that the next one replaces. Does nothing when standard output is not a terminal.
   */
  public synchronized void progress(String text) {
    if (!interactive) {
      return;
    }
    out.print("\r" + text + " ".repeat(Math.max(0, progressWidth - text.length())));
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
   * Sets what the user must be told if the command is interrupted from now on.
   *
   * @param notice what goes on or stays half done, and what to do about it; empty = nothing
   */
  public void whenInterrupted(String notice) {
    interruptNotice = notice;
  }

  public String interruptNotice() {
    return interruptNotice;
  }

  /** Whether standard output is a terminal whose lines can be overwritten. */
  public boolean isInteractive() {
    return interactive;
  }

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
    return colour ? "\u001b[" + code + "m" + text + "\u001b[0m" : text;
  }
}
