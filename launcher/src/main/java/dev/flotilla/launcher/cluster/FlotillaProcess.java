package dev.flotilla.launcher.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Identifies Flotilla processes by process id and command line. The id alone is not sufficient: ids
 * are reused, and a zombie counts as alive but has no command line.
 */
public final class FlotillaProcess {
  static final String MAIN_CLASS = "dev.flotilla.launcher.Main";

  private static final long POLL_MILLIS = 20;

  private FlotillaProcess() {}

  /** Returns the process, if it is a Flotilla process that has all the required arguments. */
  public static Optional<ProcessHandle> find(long pid, String... requiredArguments) {
    return ProcessHandle.of(pid).filter(process -> isRunning(process, requiredArguments));
  }

  static boolean isRunning(ProcessHandle process, String... requiredArguments) {
    List<String> arguments = process.info().arguments().map(List::of).orElse(List.of());
    return arguments.contains(MAIN_CLASS) && arguments.containsAll(List.of(requiredArguments));
  }

  /** Waits for the process to exit, and returns whether it did so within the timeout. */
  public static boolean awaitExit(ProcessHandle process, Duration timeout)
      throws InterruptedException {
    return Poller.SYSTEM.until(() -> !isRunning(process), timeout, POLL_MILLIS);
  }
}
