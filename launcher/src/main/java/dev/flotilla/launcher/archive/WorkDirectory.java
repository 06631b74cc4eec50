package dev.flotilla.launcher.archive;

import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.storage.PrivateFiles;
import dev.flotilla.kv.engine.RocksDbLibrary;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.raft.env.DirectoryInUseException;
import dev.flotilla.raft.env.DirectoryLock;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.raft.env.NioDisk;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A temporary directory, accessible only to its owner, in which a command replays backups and
 * builds the groups' state. The contents are not encrypted, so the directory is deleted on close
 * and when a signal terminates the process. A directory left behind by a killed command is deleted
 * by the next command.
 */
public final class WorkDirectory implements AutoCloseable {
  private static final String PREFIX = "flotilla-work-";
  private static final String STATES_DIRECTORY = "states";
  private static final int DELETE_ATTEMPTS = 100;

  private final Path path;
  private final DirectoryLock lock;
  private final RocksDbResources resources;
  private final Workspace workspace;
  private final Thread shutdownHook = new Thread(this::deleteWhileInUse, "delete-work-folder");

  /** Creates a work directory in {@code parent}, or if null in the system's temporary directory. */
  public WorkDirectory(@Nullable Path parent) throws IOException {
    this(parent, RocksDbResources.Options.DEFAULT);
  }

  public WorkDirectory(@Nullable Path parent, RocksDbResources.Options memory) throws IOException {
    Path base = parent == null ? Path.of(System.getProperty("java.io.tmpdir")) : parent;
    if (!Files.isDirectory(base)) {
      TargetSyntax.checkExpanded(base.toString());
    }
    PrivateFiles.createDirectories(base);
    path = Files.createTempDirectory(base.toAbsolutePath(), PREFIX);
    lock = DirectoryLock.acquire(path);
    try {
      Runtime.getRuntime().addShutdownHook(shutdownHook);
      NioDisk disk = new NioDisk(Files.createDirectory(path.resolve(STATES_DIRECTORY)));
      deleteAbandoned();
      List<Path> libraries = new ArrayList<>(List.of(path.resolve("native")));
      String installed = System.getProperty("flotilla.native");
      if (installed != null) {
        libraries.addFirst(Path.of(installed));
      }
      RocksDbLibrary.load(libraries);
      resources = new RocksDbResources(memory);
      workspace = Workspace.onRocksDb(disk, resources);
    } catch (IOException | RuntimeException e) {
      DiskFiles.cleanUpAfterFailure(e, this::delete);
      throw e;
    }
  }

  private void deleteAbandoned() throws IOException {
    try (DirectoryStream<Path> siblings =
        Files.newDirectoryStream(path.resolveSibling(""), PREFIX + "[0-9]*")) {
      for (Path sibling : siblings) {
        // A command creates the states subdirectory only after it has taken the lock, so this skips
        // a directory that is still being set up.
        if (Files.isDirectory(sibling, LinkOption.NOFOLLOW_LINKS)
            && Files.isDirectory(sibling.resolve(STATES_DIRECTORY))
            && Files.getOwner(sibling, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(path))) {
          deleteUnlessLocked(sibling);
        }
      }
    }
  }

  private static void deleteUnlessLocked(Path directory) throws IOException {
    try (DirectoryLock _ = DirectoryLock.acquire(directory)) {
      FileTree.delete(directory);
    } catch (DirectoryInUseException _) {
      // The command that owns the directory is still running.
    }
  }

  public Path path() {
    return path;
  }

  /** Returns the subdirectory for the groups' states, with a factory for storage engines in it. */
  public Workspace workspace() {
    return workspace;
  }

  /** Deletes the directory. The caller must first close all storage engines of the workspace. */
  @Override
  public void close() throws IOException {
    resources.close();
    delete();
  }

  private void delete() throws IOException {
    try (lock) {
      deleteTree();
    } finally {
      try {
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
      } catch (IllegalStateException _) {
        awaitHalt();
      }
    }
  }

  private synchronized void deleteTree() throws IOException {
    FileTree.delete(path);
  }

  /**
   * Blocks until the JVM, which is shutting down, halts. The command has failed only because the
   * shutdown hook deleted its files, so the failure should not be reported.
   */
  private static void awaitHalt() {
    while (true) {
      LockSupport.park();
    }
  }

  /**
   * Deletes the directory from the shutdown hook. Retries, because other threads may keep creating
   * files until they fail on the deleted ones.
   */
  private void deleteWhileInUse() {
    for (int attempt = 1; Files.exists(path); attempt++) {
      try {
        deleteTree();
      } catch (IOException e) {
        if (attempt >= DELETE_ATTEMPTS) {
          LoggerFactory.getLogger(WorkDirectory.class)
              .warn("cannot delete {}: {}", path, e.toString());
        }
      }
      if (attempt >= DELETE_ATTEMPTS) {
        return;
      }
    }
  }
}
