package dev.flotilla.launcher.data;

import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.launcher.ExitCode;
import dev.flotilla.launcher.node.StopSignals;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Runs a program for as long as this process holds a lock or leads. When that is lost, the program
 * is ended, because another process may hold it now.
 */
final class GuardedCommand {
  private static final int KILL_AFTER_SECONDS = 10;
  private static final String TOKEN = "FLOTILLA_FENCING_TOKEN";

  private final List<String> command;

  /**
   * @param command empty = none: waits until this process is told to stop
   */
  GuardedCommand(List<String> command) {
    this.command = command;
  }

  /**
   * @param token goes to the program, in {@code FLOTILLA_FENCING_TOKEN}
   * @param lost completes when the program must end
   * @return the program's exit code
   * @throws CommandFailure when it does not start, or had to be ended
   */
  int run(long token, CompletableFuture<Void> lost) throws InterruptedException {
    return run(token, lost, StopSignals.install());
  }

  int run(long token, CompletableFuture<Void> lost, StopSignals signals)
      throws InterruptedException {
    signals.beforeHalt(
        () -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly));
    Process process = command.isEmpty() ? null : start(token);
    lost.thenRun(() -> signals.stop("lost"));
    if (process != null) {
      process.onExit().thenRun(() -> signals.stop("it ended"));
    }
    signals.await();
    int exit = process == null ? ExitCode.DONE : end(process);
    if (lost.isDone()) {
      throw CommandFailure.failed(
          "It was lost: the cluster heard nothing of this process for too long.",
          process == null ? "" : "The command was ended, because another process may hold it now.");
    }
    return exit;
  }

  private Process start(long token) {
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    builder.environment().put(TOKEN, Long.toString(token));
    try {
      return builder.start();
    } catch (IOException e) {
      throw CommandFailure.failed("The command does not start: " + e.getMessage(), "", e);
    }
  }

  /** With all that it has started: a shell does not pass on SIGTERM to what it runs. */
  private static List<ProcessHandle> all(Process process) {
    return Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
  }

  /** With SIGTERM, and by force when it takes too long. */
  private static int end(Process process) throws InterruptedException {
    if (process.isAlive()) {
      List<ProcessHandle> all = all(process);
      all.forEach(ProcessHandle::destroy);
      try {
        CompletableFuture.allOf(
                all.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
            .get(KILL_AFTER_SECONDS, TimeUnit.SECONDS);
      } catch (TimeoutException | ExecutionException e) {
        Stream.concat(all.stream(), all(process).stream()).forEach(ProcessHandle::destroyForcibly);
      }
    }
    return process.waitFor();
  }
}
