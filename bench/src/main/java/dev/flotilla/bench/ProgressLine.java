package dev.flotilla.bench;

import dev.flotilla.bench.load.LoadRun;
import dev.flotilla.bench.load.Stats;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * Prints a load generator's periodic progress reports (ticks). Overwrites one line on a terminal;
 * otherwise prints a line per report. The backlog is the operations that are due but wait for a
 * free client.
 */
final class ProgressLine implements Consumer<LoadRun.Tick> {
  private final PrintWriter out;
  private final boolean terminal;
  private String label = "";
  private int lineLength;

  ProgressLine(PrintWriter out, boolean terminal) {
    this.out = out;
    this.terminal = terminal;
  }

  /** Sets the label of the following lines, such as the workload and number of clients. */
  void begin(String newLabel) {
    label = newLabel;
  }

  @Override
  public void accept(LoadRun.Tick tick) {
    Stats stats = tick.stats();
    String line =
        String.format(
            Locale.ROOT,
            "%s  %-8s %4.0f s  %,8.0f ops/s  p99 %.1f ms  %,d failed%s",
            label,
            tick.phase().name().toLowerCase(Locale.ROOT).replace('_', '-'),
            tick.elapsedNanos() / 1e9,
            stats.successes() * 1e9 / tick.intervalNanos(),
            stats.latencies().getValueAtPercentile(99) / 1e6,
            stats.failureCount(),
            stats.backlogSize() == 0 ? "" : "  " + stats.backlogSize() + " waiting");
    if (terminal) {
      clear();
      out.print(line);
      lineLength = line.length();
    } else {
      out.println(line);
    }
    out.flush();
  }

  /** Erases the progress line. */
  void clear() {
    if (lineLength > 0) {
      out.print("\r" + " ".repeat(lineLength) + "\r");
      out.flush();
      lineLength = 0;
    }
  }
}
