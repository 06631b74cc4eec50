package dev.flotilla.bench.testbed;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;

/**
 * Prints what the run does, after the minutes and seconds since its start.
 *
 * @param prefix names the build, if there are two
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
