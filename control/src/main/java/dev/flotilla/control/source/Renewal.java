package dev.flotilla.control.source;

import dev.flotilla.proto.task.PeriodicTask;
import dev.flotilla.proto.task.Tasks;
import java.time.Duration;

/** Renews something on a thread of its own, whatever its owner is waiting for. */
final class Renewal implements AutoCloseable {
  interface Step {
    void run() throws SourceException;
  }

  private final PeriodicTask task = Tasks.PROCESS.named("backup-renewal");

  /** Ends by itself after a failure that no later attempt can mend, which its owner then meets. */
  Renewal(Duration period, Step step) {
    task.repeat(period, () -> renew(step));
  }

  private void renew(Step step) throws SourceException {
    try {
      step.run();
    } catch (SourceException e) {
      if (e.reason() == SourceException.Reason.LEASE_LOST
          || e.reason() == SourceException.Reason.CHECKPOINT_LOST) {
        close();
      }
      throw e;
    }
  }

  /** Stops, and tries a last step, also on a thread that is being interrupted. */
  void end(Step last) {
    close();
    boolean interrupted = Thread.interrupted();
    task.run(last::run);
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
