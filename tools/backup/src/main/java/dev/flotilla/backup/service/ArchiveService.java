package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * The continuous backup service behind {@code backup run}. Its three tasks collect the groups' logs
 * and cuts into a local {@link Spool}, upload the spool to the target, and take and prune backups.
 * If the cluster turns out to have been rolled back (its data directories replaced by older
 * copies), the service continues in a new generation.
 */
public final class ArchiveService {
  /** The maximum number of times that a shutdown fills and drains the spool. */
  private static final int MAX_FINISH_ROUNDS = 16;

  private interface ArchiverFactory {
    /** Creates one generation's archiver. {@code gaps} counts the log gaps seen so far. */
    GenerationArchiver create(WriterSession session, String divergenceReason, long gaps)
        throws IOException;
  }

  private final ArchiverFactory archiverFactory;
  private final Consumer<String> log;
  private final List<ServiceTask> tasks;
  private volatile GenerationArchiver current;

  /** The evidence of a rollback, or empty. Cleared when the next generation has begun. */
  private String divergenceReason = "";

  /**
   * Creates the service and reads the target, which must be reachable.
   *
   * @param logReads the executor for reading the groups' logs. Must differ from the executor that
   *     accesses the target, whose threads may all be blocked
   * @param spoolDirectory a local directory that is used for this target only
   * @param log receives messages for operators, from any task
   */
  public ArchiveService(
      WriterSession session,
      OrderedExecutor logReads,
      Target spoolDirectory,
      ServiceSettings settings,
      Clock clock,
      ProgressMeter progress,
      Consumer<String> log)
      throws IOException {
    // The target is empty, although its previous writer reported a backup to the cluster.
    if (session.wasEmptied()) {
      throw ArchiveException.refused(
          session.archive().store().canonicalLocation()
              + " is empty, but the cluster has had backups there. Is its disk mounted? To begin"
              + " anew, run `flotilla backup create` on it once");
    }
    this.log = log;
    archiverFactory =
        (writer, reason, gaps) ->
            new GenerationArchiver(
                writer,
                logReads,
                spoolDirectory,
                settings,
                clock,
                progress,
                log,
                reason,
                gaps,
                this::tasks);
    current =
        archiverFactory.create(
            session, session.wasRolledBack() ? DivergedHistoryException.ROLLBACK_REASON : "", 0);
    Duration cutInterval = settings.cutInterval();
    tasks =
        List.of(
            new ServiceTask("collecting the log", this::collect, cutInterval, clock, log),
            new ServiceTask("uploading the log", () -> current.upload(), cutInterval, clock, log),
            new ServiceTask(
                "backing up and pruning",
                () -> current.maintain(),
                cutInterval.multipliedBy(60),
                clock,
                log));
  }

  /** Returns the collect, upload and maintenance tasks, in that order. */
  public List<ServiceTask> tasks() {
    return tasks;
  }

  /** Archives everything committed so far. The collect and upload tasks must have stopped. */
  public void finish() throws IOException {
    for (int round = 0; round < MAX_FINISH_ROUNDS; round++) {
      var _ = collect();
      boolean incomplete = current.spool().isFull();
      while (current.spool().oldest().isPresent()) {
        var _ = current.upload();
      }
      if (!incomplete) {
        current.session().flushInventory();
        if (!current.logHasBackup()) {
          throw new IOException("the newest log has no complete backup to start from");
        }
        return;
      }
    }
    throw new IOException("the spool is too small for the rest of the log");
  }

  private Duration collect() throws IOException {
    // A session writes to one generation, and ends when the cluster is known to be in another.
    if (divergenceReason.isEmpty() && current.session().hasEnded()) {
      divergenceReason = DivergedHistoryException.ROLLBACK_REASON;
    }
    if (divergenceReason.isEmpty()) {
      try {
        return current.collect();
      } catch (DivergedHistoryException e) {
        divergenceReason = String.valueOf(e.getMessage());
      }
    }
    WriterSession next = current.session().nextGeneration();
    current = archiverFactory.create(next, divergenceReason, current.gaps());
    log.accept("the generation " + next.generation() + " begins");
    divergenceReason = "";
    return current.collect();
  }
}
