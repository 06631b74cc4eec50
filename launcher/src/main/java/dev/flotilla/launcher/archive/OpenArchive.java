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

/**
 * An opened backup archive. Owns the target (the backup storage location) and the thread pool that
 * uploads and downloads the target's objects.
 */
public final class OpenArchive implements AutoCloseable {
  /**
   * The number of transfer threads. Each thread keeps a few copies of an object of about 8 MiB in
   * memory.
   */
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
    // WatchedTarget fails writes if the location has been emptied or replaced, as when its disk is
    // unmounted.
    archive =
        new Archive(
            new ObjectStore(new WatchedTarget(target), encryption, retries),
            new OrderedExecutor(executor, THREADS));
  }

  public Archive archive() {
    return archive;
  }

  /**
   * Returns the target's generations (separate histories of a cluster; each restore starts a new
   * one). Unlike {@link Archive#generations(String)}, fails if there are none, because an empty
   * target most likely means a wrong path.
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
