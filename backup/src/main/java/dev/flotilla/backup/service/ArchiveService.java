package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.ParallelWork;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The service of {@code backup run}; the package's text describes its tasks. */
public final class ArchiveService {
  /** How often a stop may fill and empty the spool. */
  private static final int MAX_FINISH_ROUNDS = 16;

  private interface Start {
    GenerationArchiver in(WriterSession session, String otherHistory, long gaps) throws IOException;
  }

  private final Start start;
  private final Consumer<String> log;
  private final List<ServiceTask> tasks;
  private volatile GenerationArchiver current;

  /** How it is known that the cluster went back, until the next generation has begun. */
  private String otherHistory = "";

  /**
   * Reads the target, which must be reachable now.
   *
   * @param logReads reads the groups' logs. It must not be the archive's, whose threads may all
   *     wait for the target
   * @param spoolFolder on the agent's own disk, for this target alone
   * @param log takes lines for operators, from any task
   */
  public ArchiveService(
      WriterSession session,
      ParallelWork logReads,
      Target spoolFolder,
      ServiceSettings settings,
      Clock clock,
      ProgressMeter progress,
      Consumer<String> log)
      throws IOException {
    if (session.wasEmptied()) {
      throw ArchiveException.refused(
          session.archive().store().place()
              + " is empty, but the cluster has had backups there. Is its disk mounted? To begin"
              + " anew, run `flotilla backup create` on it once");
    }
    this.log = log;
    start =
        (writer, reason, gaps) ->
            new GenerationArchiver(
                writer,
                logReads,
                spoolFolder,
                settings,
                clock,
                progress,
                log,
                reason,
                gaps,
                this::tasks);
    current = start.in(session, session.wentBack() ? OtherHistoryException.WENT_BACK : "", 0);
    Duration cutEvery = settings.cutEvery();
    tasks =
        List.of(
            new ServiceTask("collecting the log", this::collect, cutEvery, clock, log),
            new ServiceTask("uploading the log", () -> current.upload(), cutEvery, clock, log),
            new ServiceTask(
                "backing up and pruning",
                () -> current.maintain(),
                cutEvery.multipliedBy(60),
                clock,
                log));
  }

  /** Collecting, uploading and maintaining. */
  public List<ServiceTask> tasks() {
    return tasks;
  }

  /** Archives what was committed until now. Call it when the first two tasks have stopped. */
  public void finish() throws IOException {
    for (int round = 0; round < MAX_FINISH_ROUNDS; round++) {
      var _ = collect();
      boolean cutShort = current.spool().isFull();
      while (current.spool().oldest().isPresent()) {
        var _ = current.upload();
      }
      if (!cutShort) {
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
    if (otherHistory.isEmpty() && current.session().hasEnded()) {
      otherHistory = OtherHistoryException.WENT_BACK;
    }
    if (otherHistory.isEmpty()) {
      try {
        return current.collect();
      } catch (OtherHistoryException e) {
        otherHistory = String.valueOf(e.getMessage());
      }
    }
    Optional<WriterSession> next = current.session().nextGeneration();
    if (next.isPresent()) {
      current = start.in(next.get(), otherHistory, current.gaps());
      log.accept("the generation " + next.get().generation() + " begins");
    } else {
      current.endChain(otherHistory);
    }
    otherHistory = "";
    return current.collect();
  }
}
