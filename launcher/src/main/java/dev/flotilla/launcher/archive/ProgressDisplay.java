package dev.flotilla.launcher.archive;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Terminal;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Displays the bytes processed and the time remaining for a step of a backup or restore. On an
 * interactive terminal, a single line is updated in place. Otherwise a line is written to standard
 * error every ten seconds, so a short step prints nothing.
 */
public final class ProgressDisplay {
  private static final long LOG_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

  private final Terminal terminal;
  private final LongSupplier nanoTime;
  private long lastLogNanos;

  private ProgressDisplay(Terminal terminal, LongSupplier nanoTime) {
    this.terminal = terminal;
    this.nanoTime = nanoTime;
    lastLogNanos = nanoTime.getAsLong();
  }

  public static ProgressMeter meter(Terminal terminal) {
    return meter(terminal, System::nanoTime);
  }

  public static ProgressMeter meter(Terminal terminal, LongSupplier nanoTime) {
    return new ProgressMeter(nanoTime, new ProgressDisplay(terminal, nanoTime)::show);
  }

  private void show(ProgressMeter.Report report) {
    long now = nanoTime.getAsLong();
    if (terminal.isInteractive()) {
      terminal.progress(format(report));
    } else if (report.doneBytes() == 0) {
      lastLogNanos = now;
    } else if (now - lastLogNanos >= LOG_INTERVAL_NANOS) {
      lastLogNanos = now;
      terminal.printErr(format(report));
    }
  }

  private static String format(ProgressMeter.Report report) {
    String bytes = Amounts.bytes(report.doneBytes());
    if (report.totalBytes() > 0) {
      bytes += " of " + Amounts.bytes(report.totalBytes());
    } else if (report.doneBytes() == 0) {
      return report.step();
    }
    return report.step()
        + ": "
        + bytes
        + report
            .timeLeft()
            .map(left -> ", " + Amounts.seconds(Math.ceilDiv(left.toMillis(), 1000)) + " left")
            .orElse("");
  }
}
