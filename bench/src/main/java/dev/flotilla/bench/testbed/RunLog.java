package dev.flotilla.bench.testbed;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;

/**
 * Prints a benchmark's progress messages, each preceded by the elapsed minutes and seconds.
 *
 * @param prefix identifies the build if several are compared
 */
public record RunLog(PrintWriter out, long startNanos, String prefix) {

  public void print(String format, Object... arguments) {
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    out.printf(
        Locale.ROOT,
        "%2d:%02d  %s%s%n",
        elapsed.toMinutes(),
        elapsed.toSecondsPart(),
        prefix,
        String.format(Locale.ROOT, format, arguments));
    out.flush();
  }

  public static String label(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
