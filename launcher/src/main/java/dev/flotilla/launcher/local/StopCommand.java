package dev.flotilla.launcher.local;

import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.RunningLauncher;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code flotilla stop}, which signals {@code flotilla up} and awaits its exit. */
@Command(
    name = "stop",
    description = {
      "Stops the cluster of a data directory and keeps its data.",
      "Works for flotilla start and flotilla up. The nodes transfer leaderships, flush and exit.",
      "",
      "Waits up to 10 seconds. Signals only the process that holds the directory's lock. Exit",
      "code 0 if nothing is running, 1 if the cluster does not stop."
    },
    footer = {
      "  flotilla stop",
      "  flotilla stop --data-dir /tmp/five",
      "  flotilla stop --kill                kills it if it has not stopped after 10 seconds"
    })
public final class StopCommand implements Callable<Integer> {
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(5);
  private static final long POLL_MILLIS = 50;

  @Mixin private ClusterOption clusterOption = new ClusterOption();

  @Mixin private OutputOption output = new OutputOption();

  @Option(
      names = "--kill",
      description =
          "Kills the cluster if it has not stopped after 10 seconds. Acknowledged writes are durable; the next start replays the log.")
  private boolean kill;

  private final Terminal terminal;
  private final RunningLauncher.LockProbe locks;
  private final Poller poller;

  public StopCommand(Terminal terminal) {
    this(terminal, RunningLauncher::lockHolder, Poller.SYSTEM);
  }

  StopCommand(Terminal terminal, RunningLauncher.LockProbe locks, Poller poller) {
    this.terminal = terminal;
    this.locks = locks;
    this.poller = poller;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path directory = clusterOption.directory().toAbsolutePath().normalize();
    Optional<RunningLauncher> running = RunningLauncher.find(directory, locks);
    if (running.isEmpty()) {
      output.print(terminal, Json.object("stopped", false), "Nothing runs from " + directory + ".");
      if (clusterOption.defaultsToInstalledFile() && !output.json()) {
        terminal.printErr(
            "note: the cluster of %s may still run. To stop the package's services on this machine: sudo systemctl stop 'flotilla-*'"
                .formatted(Installation.CLUSTER_FILE));
      }
      return ExitCode.DONE;
    }
    RunningLauncher launcher = running.get();
    long pid = launcher.pid();
    long startNanos = poller.nanoTime();
    // SIGTERM has the same effect as Ctrl-C.
    if (!launcher.process().destroy() && !launcher.hasExited()) {
      throw CommandFailure.failed(
          "The system does not let this user end process " + pid + ".",
          "Stop it as the user who started it.");
    }
    terminal.setInterruptNotice("The cluster goes on stopping. Repeat the command to wait for it.");
    boolean exited = poller.until(launcher::hasExited, EXIT_TIMEOUT, POLL_MILLIS);
    boolean killed = false;
    if (!exited && kill) {
      killed = launcher.process().destroyForcibly();
      exited = poller.until(launcher::hasExited, KILL_TIMEOUT, POLL_MILLIS);
    }
    long millis = (poller.nanoTime() - startNanos) / 1_000_000;
    if (!exited) {
      throw CommandFailure.failed(
          "Process " + pid + " has not ended after " + millis + " ms.",
          kill
              ? "It may hang in the kernel, on a disk that does not answer."
              : "By force: flotilla stop --kill" + clusterOption.commandSuffix());
    }
    output.print(
        terminal,
        Json.object("stopped", true, "pid", pid, "millis", millis, "killed", killed),
        killed
            ? "Killed (pid " + pid + ") after " + millis + " ms."
            : terminal.green("Stopped") + " (pid " + pid + ") in " + millis + " ms.");
    return ExitCode.DONE;
  }
}
