package dev.flotilla.launcher.local;

import dev.flotilla.launcher.certs.RootToken;
import dev.flotilla.launcher.cluster.BackgroundRehearsal;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.FileOwners;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.Preflight;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.cluster.RunningLauncher;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.raft.env.DirectoryLock;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.node.PrivateDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Implements {@code flotilla start}, which runs {@code flotilla up} (the launcher) as a background
 * process and waits until the cluster is ready.
 */
@Command(
    name = "start",
    description = {
      "Starts a cluster as flotilla up does, in the background.",
      "Waits until the cluster is ready. It runs until flotilla stop, even if the terminal",
      "closes.",
      "",
      "Exit code 0 if it is already running. Its output goes to logs/up.out in the data",
      "directory; the last lines are shown if the start fails."
    },
    footer = {
      "  flotilla start                      three groups of three nodes, all in one process",
      "  flotilla start --single             one small node, for development and CI",
      "  flotilla start --processes          one process per node, to test failures",
      "  flotilla start --fresh              deletes the cluster's data first",
      "  flotilla start --data-dir /tmp/five --groups 1 --nodes-per-group 5 --base-port 18080",
      "  flotilla stop                       stops the cluster"
    })
public final class StartCommand implements Callable<Integer> {
  /** Longer than that of {@code flotilla up}, which thus fails first and says what is missing. */
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(4);

  /**
   * The timeout with {@code --restore}, which is very long because the duration depends on the
   * amount of data. A failed restore exits without needing a timeout.
   */
  private static final Duration RESTORE_TIMEOUT = Duration.ofDays(1);

  /** How long to wait for an already running cluster to be ready. */
  private static final Duration RUNNING_TIMEOUT = Duration.ofSeconds(10);

  private static final long POLL_MILLIS = 100;
  private static final int LINES_SHOWN = 20;

  /** The file for the background process's output, which {@code flotilla logs up} shows. */
  private static final String OUTPUT_FILE = "up.out";

  @Mixin private ClusterOption clusterOption = new ClusterOption();

  @Mixin private UpOptions up = new UpOptions();

  @Mixin private OutputOption output = new OutputOption();

  private final Terminal terminal;
  private final Dependencies dependencies;

  /** Starts a process that outlives this one. */
  @FunctionalInterface
  interface ProcessStarter {
    Process start(List<String> command, Path output) throws IOException;
  }

  /** The dependencies that tests replace. {@code script} is the start script's path, if known. */
  record Dependencies(
      @Nullable String script,
      ProcessStarter starter,
      RunningLauncher.LockProbe locks,
      Poller poller) {}

  public StartCommand(Terminal terminal) {
    this(
        terminal,
        new Dependencies(
            StartScript.path(),
            StartScript::startDetached,
            RunningLauncher::lockHolder,
            Poller.SYSTEM));
  }

  StartCommand(Terminal terminal, Dependencies dependencies) {
    this.terminal = terminal;
    this.dependencies = dependencies;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    long startNanos = dependencies.poller().nanoTime();
    up.overrides(); // Fails early if an argument is not KEY=VALUE.
    DataDirectory directory = new DataDirectory(clusterOption.directory());
    FileOwners.SYSTEM.checkLocalCluster(directory.path());
    LocalLayout layout = up.layout(directory);
    Path log = directory.path().resolve("logs").resolve(OUTPUT_FILE);
    Optional<RunningLauncher> running =
        RunningLauncher.find(directory.path(), dependencies.locks());
    ProcessFile file =
        running.isPresent() ? awaitRunningCluster(running.get()) : start(layout, directory, log);
    long millis = (dependencies.poller().nanoTime() - startNanos) / 1_000_000;
    ReadyScreen screen = new ReadyScreen(file, directory.path());
    if (output.json()) {
      Map<String, @Nullable Object> document = screen.document(millis);
      document.put("alreadyRunning", running.isPresent());
      document.put("output", log.toString());
      terminal.line(Json.text(document));
    } else {
      screen.print(terminal, headline(running.isPresent(), millis), null);
      if (running.isEmpty()) {
        BackgroundRehearsal.requested().notice().ifPresent(terminal::line);
      }
      terminal.line("Next:");
      for (String next : List.of("status", "logs -f", "stop")) {
        terminal.line("  flotilla " + next + clusterOption.commandSuffix());
      }
    }
    return ExitCode.DONE;
  }

  private String headline(boolean alreadyRunning, long millis) {
    if (!alreadyRunning) {
      return terminal.green("Ready") + " in " + UpCommand.formatSeconds(millis);
    }
    return terminal.green("Already running")
        + (up.usesDefaults() ? "" : " as it was started; the options given here change nothing");
  }

  private ProcessFile awaitRunningCluster(RunningLauncher launcher) throws InterruptedException {
    if (up.restore.isRequested()) {
      throw CommandFailure.badConfiguration(
          "Nothing was changed: a cluster runs from this directory (pid " + launcher.pid() + ").",
          "Restore into another --data-dir, or stop it and add --fresh.");
    }
    if (up.fresh) {
      throw CommandFailure.failed(
          "The cluster runs (pid " + launcher.pid() + "); its data cannot be deleted.",
          "Stop it first: flotilla stop" + clusterOption.commandSuffix());
    }
    Supplier<ProcessFile> currentFile =
        () -> ProcessFile.read(launcher.directory()).orElse(launcher.file());
    String balancer = launcher.file().balancer().http();
    if (!dependencies
        .poller()
        .until(
            () -> currentFile.get().hasStarted() && HttpProbe.isReady(balancer),
            RUNNING_TIMEOUT,
            POLL_MILLIS)) {
      throw notReady(currentFile.get());
    }
    return currentFile.get();
  }

  private CommandFailure notReady(ProcessFile file) {
    String prefix = "The cluster runs (pid " + file.launcherPid() + "), but ";
    String cluster = clusterOption.commandSuffix();
    if (!file.hasStarted()) {
      return CommandFailure.noQuorum(
          prefix + "it is still starting.", "See: flotilla logs -f" + cluster);
    }
    return file.balancer().pid() == 0
        ? CommandFailure.noQuorum(
            prefix + "its balancer has ended.",
            "Start that again with: flotilla balancer" + cluster)
        : CommandFailure.noQuorum(
            prefix + "not every group has a leader.", "See: flotilla status" + cluster);
  }

  private ProcessFile start(LocalLayout layout, DataDirectory directory, Path log)
      throws IOException, InterruptedException {
    String script = StartScript.require(dependencies.script(), "flotilla start");
    Preflight.requireFreePorts(layout, up.overrides());
    if (up.fresh) {
      // Reject an unusable --restore backup before any data is deleted.
      var _ = up.checkRestore(directory);
      // Delete the data here instead of passing --fresh on. The new process's output file is in the
      // data directory, and would be deleted too.
      try (DirectoryLock _ = directory.lock(DataDirectory.LOCK_TIMEOUT)) {
        if (UpCommand.validateAndClear(up, directory) && !output.json()) {
          terminal.line("Deleted the data in " + directory.path());
        }
      }
    }
    PrivateDirectory.create(directory.path().resolve("logs"));
    List<String> command = new ArrayList<>(List.of(script));
    command.addAll(up.arguments(directory.path()));
    long startMillis = System.currentTimeMillis();
    Process process = dependencies.starter().start(command, log);
    ProcessFile file = awaitReady(process, startMillis, directory.path(), log);
    Set<String> warnings = warningsIn(log);
    if (file.certificates() == null && up.isExposed()) {
      warnings.add(UpCommand.INSECURE_WARNING);
    }
    warnings.forEach(terminal::printErr);
    if (file.certificates() != null) {
      RootToken.await(
              ClusterYaml.read(directory.configFile(), up.overrides()), dependencies.poller())
          .ifPresent(terminal::printErr);
    }
    return file;
  }

  /** Returns the warnings in the output file of {@code flotilla up}. */
  private static Set<String> warningsIn(Path log) throws IOException {
    String output =
        Files.exists(log) ? new String(Files.readAllBytes(log), StandardCharsets.UTF_8) : "";
    return output
        .lines()
        .filter(line -> line.startsWith("warning: "))
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  private ProcessFile awaitReady(Process process, long startMillis, Path directory, Path log)
      throws IOException, InterruptedException {
    terminal.setInterruptNotice(
        "The cluster goes on starting. See: flotilla logs -f%1$s. To end it: flotilla stop%1$s"
            .formatted(clusterOption.commandSuffix()));
    if (!output.json()) {
      terminal.line("Starting in the background, pid " + process.pid() + ". Output: " + log);
    }
    Poller poller = dependencies.poller();
    long startNanos = poller.nanoTime();
    Duration timeout = up.restore.isRequested() ? RESTORE_TIMEOUT : READY_TIMEOUT;
    Optional<ProcessFile> ready =
        poller.poll(
            () -> {
              long seconds = (poller.nanoTime() - startNanos) / 1_000_000_000L;
              terminal.progress("waiting for the cluster, " + seconds + " s");
              return readCurrentProcessFile(directory, process.pid(), startMillis)
                  .filter(ProcessFile::hasStarted)
                  .filter(_ -> !new DataDirectory(directory).isRestoring())
                  .filter(file -> HttpProbe.isReady(file.balancer().http()));
            },
            file -> file.isPresent() || !process.isAlive(),
            timeout,
            POLL_MILLIS);
    if (ready.isPresent()) {
      return ready.get();
    }
    if (!process.isAlive()) {
      throw earlyExitFailure(process.exitValue(), log);
    }
    throw CommandFailure.noQuorum(
        "The cluster is not ready after %d s; process %d keeps trying."
            .formatted(timeout.toSeconds(), process.pid()),
        "See: flotilla logs%1$s. To end it: flotilla stop%1$s"
            .formatted(clusterOption.commandSuffix()));
  }

  /** Reads {@code cluster.json}, ignoring a stale file from an earlier run. */
  private static Optional<ProcessFile> readCurrentProcessFile(
      Path directory, long pid, long startMillis) {
    try {
      return ProcessFile.read(directory)
          .filter(file -> file.launcherPid() == pid || file.startedMillis() >= startMillis);
    } catch (CommandFailure e) {
      return Optional.empty(); // The file is damaged, and the new process will replace it.
    }
  }

  private static CommandFailure earlyExitFailure(int status, Path log) throws IOException {
    StringBuilder message = new StringBuilder("flotilla up ").append(ExitCode.describe(status));
    message.append(" before the cluster was ready.");
    List<String> lines = Files.exists(log) ? Files.readAllLines(log) : List.of();
    if (!lines.isEmpty()) {
      message.append(" The end of ").append(log).append(':');
    }
    lines
        .subList(Math.max(0, lines.size() - LINES_SHOWN), lines.size())
        .forEach(line -> message.append(System.lineSeparator()).append("  ").append(line));
    int code =
        switch (status) {
          case ExitCode.USAGE, ExitCode.NO_QUORUM, ExitCode.STORAGE, ExitCode.BAD_CONFIGURATION ->
              status;
          default -> ExitCode.FAILED;
        };
    return new CommandFailure(
        code, message.toString(), "Its output is in " + log + ", next to its log.");
  }
}
