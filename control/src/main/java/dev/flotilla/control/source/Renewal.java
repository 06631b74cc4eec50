package dev.flotilla.control.source;

import dev.flotilla.proto.task.PeriodicTask;
import dev.flotilla.proto.task.Tasks;
import java.time.Duration;

/**
 * Periodically renews a backup's lease or checkpoint on a separate thread, so that renewals
 * continue while the owner is blocked.
 */
final class Renewal implements AutoCloseable {
  interface Step {
    void run() throws SourceException;
  }

  private final PeriodicTask task = Tasks.PROCESS.named("backup-renewal");

  /**
   * Starts renewing. Renewal stops if the lease or checkpoint is permanently lost, which the owner
   * discovers on its next call.
   */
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

  /**
   * Stops renewing and attempts a final action, such as a release, even if the current thread is
   * interrupted.
   */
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
