package dev.flotilla.launcher.data;

import dev.flotilla.client.Lock;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.guard.GuardProcess;
import dev.flotilla.launcher.guard.GuardProcess.End;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Waits for a lock or leadership, and runs a program for as long as this process holds the lock.
 * The program runs under a guard: a watchdog process that terminates the program before the lock's
 * lease can expire.
 */
final class GuardedCommand {
  private static final long POLL_MILLIS = 50;

  /** How long a second Ctrl-C may take to kill the program and release the lock. */
  private static final long HALT_MILLIS = 2_000;

  private final List<String> command;
  private volatile boolean halting;

  /**
   * The subset of an acquired {@link Lock} that is needed to run the program.
   *
   * @param token the fencing token
   */
  record Held(
      long token, Supplier<Duration> timeLeft, CompletableFuture<Void> lost, Runnable release) {}

  /**
   * Creates a runner for a program.
   *
   * @param command the program and its arguments, or an empty list to hold the lock until a stop
   *     signal arrives
   */
  GuardedCommand(List<String> command) {
    this.command = command;
  }

  /**
   * Acquires the lock, runs the program and releases the lock. If a signal interrupts the wait, the
   * caller must close its client to leave the lock's wait queue.
   *
   * @param state the text to print with the fencing token if there is no program
   * @return the exit code, or empty if the lock was not acquired in time
   */
  OptionalInt runHolding(Supplier<Optional<Lock>> acquire, Terminal terminal, String state)
      throws InterruptedException {
    StopSignals signals = StopSignals.install();
    CompletableFuture<Optional<Lock>> acquired =
        CompletableFuture.supplyAsync(acquire, Thread::startVirtualThread);
    if (signals.awaitOr(acquired.exceptionally(_ -> Optional.empty()))) {
      return OptionalInt.of(signals.exitCode());
    }
    Optional<Lock> taken;
    try {
      taken = acquired.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
    if (taken.isEmpty()) {
      return OptionalInt.empty();
    }
    try (Lock lock = taken.get()) {
      if (command.isEmpty()) {
        terminal.line(state + ", token " + lock.token());
      }
      return OptionalInt.of(
          run(new Held(lock.token(), lock::timeLeft, lock.ended(), lock::close), signals));
    }
  }

  /**
   * Runs the program under an acquired lock, and returns the program's exit code.
   *
   * @throws CommandFailure if the program does not start, or the lock is lost
   */
  int run(Held held, StopSignals signals) throws InterruptedException {
    if (command.isEmpty()) {
      if (!signals.awaitOr(held.lost())) {
        throw lost("");
      }
      return ExitCode.DONE;
    }
    GuardProcess guard;
    try {
      guard = GuardProcess.start(command, held.token());
    } catch (IOException e) {
      if (signals.isRequested()) {
        return signals.exitCode(); // Ctrl-C has also terminated the guard.
      }
      throw CommandFailure.failed(
          "The command does not start, because its guard does not: " + e, "", e);
    }
    signals.beforeHalt(() -> halt(guard, held));
    End end = await(guard, held, signals);
    if (halting) {
      return ExitCode.INTERRUPTED;
    }
    return switch (end) {
      case End.Exited exited when !held.lost().isDone() -> exited.code();
      case End.Exited _, End.Expired _ ->
          throw lost("The command was ended, because another process may hold it now.");
      case End.Failed failed -> throw CommandFailure.failed(failed.message(), "");
    };
  }

  private static End await(GuardProcess guard, Held held, StopSignals signals)
      throws InterruptedException {
    CompletableFuture<End> end = guard.end();
    boolean stopped = false;
    boolean killed = false;
    while (true) {
      if (held.lost().isDone() && !killed) {
        guard.kill();
        killed = true;
      } else if (signals.isRequested() && !stopped) {
        guard.stop();
        stopped = true;
      }
      guard.extend(held.timeLeft());
      try {
        return end.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        // The program is still running.
      } catch (ExecutionException e) {
        throw new IllegalStateException(e); // The future never fails.
      }
    }
  }

  private void halt(GuardProcess guard, Held held) {
    halting = true;
    guard.kill();
    guard
        .end()
        .thenRunAsync(held.release(), Thread::startVirtualThread)
        .completeOnTimeout(null, HALT_MILLIS, TimeUnit.MILLISECONDS)
        .join();
  }

  private static CommandFailure lost(String advice) {
    return CommandFailure.failed(
        "The lock or leadership was lost: its lease was not renewed in time, or was taken away.",
        advice);
  }
}
