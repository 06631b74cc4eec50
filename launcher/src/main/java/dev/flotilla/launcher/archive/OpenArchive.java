package dev.flotilla.launcher.archive;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.Encryption;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.format.Retries;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.storage.WatchedTarget;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.raft.env.SystemClock;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** An opened backup archive, which owns the target and the thread pool for its transfers. */
public final class OpenArchive implements AutoCloseable {
  /** The number of transfer threads. Each keeps a few copies of an object of about 8 MiB. */
  private static final int THREADS = 4;

  private final Target target;
  private final ExecutorService executor =
      Executors.newFixedThreadPool(
          THREADS, Thread.ofPlatform().daemon().name("backup-", 1).factory());
  private final Archive archive;

  OpenArchive(Target target, @Nullable Encryption encryption) {
    this.target = target;
    Retries retries =
        new Retries(
            new SystemClock(), Thread::sleep, LoggerFactory.getLogger(OpenArchive.class)::warn);
    archive =
        new Archive(
            new ObjectStore(new WatchedTarget(target), encryption, retries),
            new OrderedExecutor(executor, THREADS));
  }

  public Archive archive() {
    return archive;
  }

  /**
   * Returns the target's generations. Unlike {@link Archive#generations(String)}, fails if there
   * are none, because an empty target most likely means a wrong path.
   */
  public List<Generation> generations(@Nullable String nameFilter) throws ArchiveException {
    List<Generation> generations = archive.generations(nameFilter);
    if (generations.isEmpty()) {
      throw CommandFailure.notFound(
          target.canonicalLocation() + " has no backup.",
          archive.subdirectoryHint().orElse("Take one with flotilla backup create."));
    }
    return generations;
  }

  @Override
  public void close() {
    executor.shutdown();
    target.close();
  }
}
