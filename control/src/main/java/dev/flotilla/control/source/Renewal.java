package dev.flotilla.control.source;

import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import java.time.Duration;

/**
 * Periodically renews a backup's lease or checkpoint, which would otherwise time out. A separate
 * thread is used, so that renewals continue while the backup's thread is blocked.
 */
final class Renewal implements AutoCloseable {
  interface Action {
    void run() throws SourceException;
  }

  private final PeriodicTask task = Tasks.PROCESS.named("backup-renewal");

  /**
   * Starts renewing. Renewal stops if the lease or checkpoint is permanently lost, which the backup
   * discovers when it next uses either.
   */
  Renewal(Duration period, Action action) {
    task.repeat(period, () -> renew(action));
  }

  private void renew(Action action) throws SourceException {
    try {
      action.run();
    } catch (SourceException e) {
      if (e.reason() == SourceException.Reason.LEASE_LOST
          || e.reason() == SourceException.Reason.CHECKPOINT_LOST) {
        close();
      }
      throw e;
    }
  }

  /** Stops renewing and attempts a final action, even if the current thread is interrupted. */
  void closeAndRun(Action finalAction) {
    close();
    boolean interrupted = Thread.interrupted();
    task.run(finalAction::run);
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
