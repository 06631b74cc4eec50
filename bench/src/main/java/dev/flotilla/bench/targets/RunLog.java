package dev.flotilla.bench.targets;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;

/** Prints what the run does, after the minutes and seconds since its start. */
record RunLog(PrintWriter out, long startNanos) {

  void print(String format, Object... arguments) {
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    out.printf(
        Locale.ROOT,
        "%2d:%02d  %s%n",
        elapsed.toMinutes(),
        elapsed.toSecondsPart(),
        String.format(Locale.ROOT, format, arguments));
    out.flush();
  }

  static String label(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
