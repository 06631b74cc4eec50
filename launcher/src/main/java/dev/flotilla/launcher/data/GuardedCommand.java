package dev.flotilla.launcher.data;

import dev.flotilla.client.Lock;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.guard.GuardProcess;
import dev.flotilla.launcher.guard.GuardProcess.Outcome;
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

  /** How long the forced exit on a second Ctrl-C may take to kill the program and unlock. */
  private static final long HALT_TIMEOUT_MILLIS = 2_000;

  private final List<String> command;
  private volatile boolean halting;

  /** What the program needs of an acquired {@link Lock}, including its fencing token. */
  record HeldLock(
      long token, Supplier<Duration> timeLeft, CompletableFuture<Void> lost, Runnable release) {}

  /** Takes the program and its arguments, or nothing to hold the lock until a stop signal. */
  GuardedCommand(List<String> command) {
    this.command = command;
  }

  /**
   * Acquires the lock, runs the program and releases the lock. If a signal interrupts the wait, the
   * caller must close its client to leave the lock's wait queue.
   *
   * @param acquiredMessage the text to print with the fencing token if there is no program
   * @return the exit code, or empty if the lock was not acquired in time
   */
  OptionalInt runWithLock(
      Supplier<Optional<Lock>> acquire, Terminal terminal, String acquiredMessage)
      throws InterruptedException {
    StopSignals signals = StopSignals.install();
    CompletableFuture<Optional<Lock>> acquired =
        CompletableFuture.supplyAsync(acquire, Thread::startVirtualThread);
    if (signals.awaitOr(acquired.exceptionally(_ -> Optional.empty()))) {
      return OptionalInt.of(signals.exitCode());
    }
    Optional<Lock> result;
    try {
      result = acquired.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
    if (result.isEmpty()) {
      return OptionalInt.empty();
    }
    try (Lock lock = result.get()) {
      if (command.isEmpty()) {
        terminal.line(acquiredMessage + ", token " + lock.token());
      }
      return OptionalInt.of(
          run(new HeldLock(lock.token(), lock::timeLeft, lock.ended(), lock::close), signals));
    }
  }

  /**
   * Runs the program under an acquired lock, and returns the program's exit code.
   *
   * @throws CommandFailure if the program does not start, or the lock is lost
   */
  int run(HeldLock lock, StopSignals signals) throws InterruptedException {
    if (command.isEmpty()) {
      if (!signals.awaitOr(lock.lost())) {
        throw lockLost("");
      }
      return ExitCode.DONE;
    }
    GuardProcess guard;
    try {
      guard = GuardProcess.start(command, lock.token());
    } catch (IOException e) {
      if (signals.isRequested()) {
        return signals.exitCode(); // Ctrl-C has also terminated the guard.
      }
      throw CommandFailure.failed(
          "The command does not start, because its guard does not: " + e, "", e);
    }
    signals.beforeHalt(() -> halt(guard, lock));
    Outcome outcome = await(guard, lock, signals);
    if (halting) {
      return ExitCode.INTERRUPTED;
    }
    return switch (outcome) {
      case Outcome.Exited exited when !lock.lost().isDone() -> exited.code();
      case Outcome.Exited _, Outcome.Expired _ ->
          throw lockLost("The command was ended, because another process may hold it now.");
      case Outcome.Failed failed -> throw CommandFailure.failed(failed.message(), "");
    };
  }

  private static Outcome await(GuardProcess guard, HeldLock lock, StopSignals signals)
      throws InterruptedException {
    CompletableFuture<Outcome> outcome = guard.outcome();
    boolean stopped = false;
    boolean killed = false;
    while (true) {
      if (lock.lost().isDone() && !killed) {
        guard.kill();
        killed = true;
      } else if (signals.isRequested() && !stopped) {
        guard.stop();
        stopped = true;
      }
      guard.extendDeadline(lock.timeLeft());
      try {
        return outcome.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        // The program is still running.
      } catch (ExecutionException e) {
        throw new IllegalStateException(e); // The future never fails.
      }
    }
  }

  private void halt(GuardProcess guard, HeldLock lock) {
    halting = true;
    guard.kill();
    guard
        .outcome()
        .thenRunAsync(lock.release(), Thread::startVirtualThread)
        .completeOnTimeout(null, HALT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .join();
  }

  private static CommandFailure lockLost(String advice) {
    return CommandFailure.failed(
        "The lock or leadership was lost: its lease was not renewed in time, or was taken away.",
        advice);
  }
}
