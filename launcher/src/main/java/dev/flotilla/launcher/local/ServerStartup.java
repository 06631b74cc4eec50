package dev.flotilla.launcher.local;

import dev.flotilla.balancer.trace.BalancerTraces;
import dev.flotilla.common.text.Booleans;
import dev.flotilla.common.text.InvalidValueException;
import dev.flotilla.launcher.cluster.OutOfMemory;
import dev.flotilla.launcher.cluster.SettingWarnings;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.cluster.SupervisorInbox;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.LogFiles;
import dev.flotilla.server.node.NativeLibraries;
import dev.flotilla.server.node.PrivateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The startup steps that all server commands share. */
final class ServerStartup {
  private ServerStartup() {}

  /**
   * Starts logging, loads native libraries, warns about unknown environment variables, makes old
   * logs private, and installs signal handlers. FLOTILLA_LOG_LEVEL overrides the default log level
   * INFO.
   *
   * @param directory the directory that the process writes to
   * @param overrides the flags and environment variables that override the cluster's configuration
   *     file
   * @param mayLogToStdout whether FLOTILLA_LOG_OUTPUT=true copies the log to standard output
   * @param supervised whether the process exits with its supervisor, which holds the other end of
   *     the standard input pipe
   */
  static StopSignals begin(
      Terminal terminal,
      ClusterConfig cluster,
      Path directory,
      Overrides overrides,
      String logName,
      boolean mayLogToStdout,
      boolean supervised)
      throws IOException {
    String level = System.getenv("FLOTILLA_LOG_LEVEL");
    if (level != null && !level.strip().matches("(?i)(OFF|ERROR|WARN|INFO|DEBUG|TRACE|ALL)?")) {
      terminal.printErr(
          SettingWarnings.noEffect(
              "FLOTILLA_LOG_LEVEL", level + " is not ERROR, WARN, INFO, DEBUG or TRACE"));
    }
    LogFiles.start(
        cluster.logDirectory(),
        logName,
        level == null || level.isBlank() ? "INFO" : level,
        mayLogToStdout && wantsLogOutput(System.getenv("FLOTILLA_LOG_OUTPUT"), terminal));
    NativeLibraries.load(
        List.of(cluster.logDirectory(), directory), cluster.security().tls() != null);
    for (String variable : overrides.unusedVariables()) {
      terminal.printErr("warning: " + variable + " names no key of the cluster file");
    }
    // "flotilla up" names its logs differently with and without --processes.
    List<String> logNames = new ArrayList<>(List.of(logName, "flotilla", "supervisor", "balancer"));
    cluster.nodes().forEach(node -> logNames.add(node.name()));
    PrivateDirectory.tightenLogs(cluster.logDirectory(), logNames);
    if (StartScript.path() != null) {
      OutOfMemory.exitWhenThrashing();
    }
    StopSignals signals = StopSignals.install();
    if (supervised) {
      signals.watchSupervisor(System.in);
    }
    return signals;
  }

  /** Parses FLOTILLA_LOG_OUTPUT. An invalid value only warns, so that the server still starts. */
  static boolean wantsLogOutput(@Nullable String variable, Terminal terminal) {
    try {
      return variable != null && !variable.isBlank() && Booleans.parse(variable);
    } catch (InvalidValueException e) {
      terminal.printErr("warning: FLOTILLA_LOG_OUTPUT: " + e.getMessage());
      return false;
    }
  }

  /** Calls {@link SupervisorInbox#attach} for a manually started process. */
  static Optional<SupervisorInbox> attachToSupervisor(
      ClusterConfig cluster, StopSignals signals, boolean supervised) throws IOException {
    return supervised ? Optional.empty() : SupervisorInbox.attach(cluster.directory(), signals);
  }

  /** Warns about OpenTelemetry environment variables that have no effect. */
  static void warnAboutTraceSettings(Terminal terminal) {
    BalancerTraces.ignoredVariables()
        .forEach(
            (variable, reason) -> terminal.printErr(SettingWarnings.noEffect(variable, reason)));
  }
}
