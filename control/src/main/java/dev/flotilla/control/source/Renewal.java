package dev.flotilla.control.source;

import java.time.Duration;

/** Renews something on a thread of its own, whatever its owner is waiting for. */
final class Renewal implements AutoCloseable {
  interface Step {
    void run() throws SourceException;
  }

  private final Thread thread;

  /** Ends by itself after a failure that no later attempt can mend. */
  Renewal(Duration period, Step step) {
    thread = Thread.ofVirtual().name("backup-renewal").start(() -> repeat(period, step));
  }

  private static void repeat(Duration period, Step step) {
    try {
      do {
        Thread.sleep(period);
      } while (mayGoOn(step));
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean mayGoOn(Step step) {
    try {
      step.run();
      return true;
    } catch (SourceException e) {
      return e.reason() != SourceException.Reason.LEASE_LOST
          && e.reason() != SourceException.Reason.CHECKPOINT_LOST;
    }
  }

  /** Stops, and tries a last step, also on a thread that is being interrupted. */
  void end(Step last) {
    close();
    boolean interrupted = Thread.interrupted();
    var _ = mayGoOn(last);
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
