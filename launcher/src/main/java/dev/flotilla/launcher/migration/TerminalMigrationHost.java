package dev.flotilla.launcher.migration;

import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.live.MigrationHost;
import dev.flotilla.transfer.live.MigrationReport;
import dev.flotilla.transfer.live.RedisMigration;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Provides a live Redis migration with the terminal, stop signals and the system clock. */
record TerminalMigrationHost(Terminal terminal, boolean json, Supplier<StopSignals> signals)
    implements MigrationHost {
  private static final Duration REDRAW_INTERVAL = Duration.ofMillis(200);

  /** Runs the migration. The exit code indicates success only if both sides end up equal. */
  int run(RedisMigration migration) throws InterruptedException {
    MigrationReport report = migration.run();
    if (json) {
      terminal.line(Json.text(report.jsonResult()));
    }
    return report.isEqual() ? ExitCode.DONE : ExitCode.FAILED;
  }

  @Override
  public void printLine(String text) {
    if (!json) {
      terminal.line(text);
    }
  }

  @Override
  public void prompt(String text) {
    if (json) {
      terminal.printErr(text);
    } else {
      terminal.line(text);
    }
  }

  @Override
  public void printProblem(String text) {
    terminal.printErr(text);
  }

  @Override
  public CopyProgress progress(String verb) {
    return terminal.isInteractive() && !json
        ? new CopyProgress(verb, this::nanoTime, REDRAW_INTERVAL, terminal::progress)
        : new CopyProgress(verb, this::nanoTime, CopyProgress.LOG_INTERVAL, this::printLine);
  }

  @Override
  public void beginWriting() {
    terminal.setInterruptNotice(
        "Some keys may be copied. Repeat the command, with --overwrite if the source has changed.");
  }

  @Override
  public BooleanSupplier installStopHandler() {
    return signals.get()::isRequested;
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public long currentTimeMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public void sleep(Duration time) throws InterruptedException {
    Thread.sleep(time);
  }
}
