package dev.flotilla.launcher.data;

import dev.flotilla.client.Lock;
import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.launcher.ExitCode;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Runs a program while this process holds a lock or leadership. Terminates the program when the
 * lock is lost, because another process may have acquired it.
 */
final class GuardedCommand {
  private static final int KILL_AFTER_SECONDS = 10;
  private static final String TOKEN = "FLOTILLA_FENCING_TOKEN";

  private final List<String> command;

  /**
   * @param command the program and its arguments; empty = only wait for a stop signal
   */
  GuardedCommand(List<String> command) {
    this.command = command;
  }

  /**
   * Runs the program, then releases the lock.
   *
   * @param state printed with the token when there is no program
   */
  int runHolding(Lock lock, Terminal terminal, String state) throws InterruptedException {
    try (lock) {
      if (command.isEmpty()) {
        terminal.line(state + ", token " + lock.token());
      }
      return run(lock.token(), lock.ended(), StopSignals.install());
    }
  }

  /**
   * @param token passed to the program in {@code FLOTILLA_FENCING_TOKEN}
   * @param lost completes when the lock or leadership is lost
   * @return the program's exit code
   * @throws CommandFailure when the program does not start, or the lock is lost
   */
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
          "The lock or leadership was lost: its lease was not renewed in time.",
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

  /** The process and its descendants. A shell does not forward SIGTERM to its children. */
  private static List<ProcessHandle> all(Process process) {
    return Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
  }

  /** Sends SIGTERM, then SIGKILL after a timeout. Returns the exit code. */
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
