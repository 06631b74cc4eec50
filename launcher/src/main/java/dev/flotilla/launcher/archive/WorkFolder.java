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
 * A private folder in which a command replays and builds states. They are not encrypted, so closing
 * deletes it, and so does a signal that ends the process. The next command deletes one that a
 * killed command has left.
 */
public final class WorkFolder implements AutoCloseable {
  private static final String PREFIX = "flotilla-work-";
  private static final String STATES = "states";
  private static final int DELETE_ATTEMPTS = 100;

  private final Path path;
  private final DirectoryLock lock;
  private final RocksDbResources resources;
  private final Workspace workspace;
  private final Thread onSignal = new Thread(this::deleteWhileInUse, "delete-work-folder");

  /**
   * @param parent null for the system's temporary folder
   */
  public WorkFolder(@Nullable Path parent) throws IOException {
    this(parent, RocksDbResources.Options.DEFAULT);
  }

  public WorkFolder(@Nullable Path parent, RocksDbResources.Options memory) throws IOException {
    Path home = parent == null ? Path.of(System.getProperty("java.io.tmpdir")) : parent;
    if (!Files.isDirectory(home)) {
      TargetSpelling.checkExpanded(home.toString());
    }
    PrivateFiles.createFolders(home);
    path = Files.createTempDirectory(home.toAbsolutePath(), PREFIX);
    lock = DirectoryLock.acquire(path);
    try {
      Runtime.getRuntime().addShutdownHook(onSignal);
      NioDisk disk = new NioDisk(Files.createDirectory(path.resolve(STATES)));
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
      DiskFiles.closeAfter(e, this::delete);
      throw e;
    }
  }

  private void deleteAbandoned() throws IOException {
    try (DirectoryStream<Path> siblings =
        Files.newDirectoryStream(path.resolveSibling(""), PREFIX + "[0-9]*")) {
      for (Path sibling : siblings) {
        // Its owner makes the inner folder only once it has the lock.
        if (Files.isDirectory(sibling, LinkOption.NOFOLLOW_LINKS)
            && Files.isDirectory(sibling.resolve(STATES))
            && Files.getOwner(sibling, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(path))) {
          deleteUnlessLocked(sibling);
        }
      }
    }
  }

  private static void deleteUnlessLocked(Path folder) throws IOException {
    try (DirectoryLock _ = DirectoryLock.acquire(folder)) {
      FileTree.delete(folder);
    } catch (DirectoryInUseException _) {
      // Its command still runs.
    }
  }

  public Path path() {
    return path;
  }

  public Workspace workspace() {
    return workspace;
  }

  /** All engines of the workspace must be closed. */
  @Override
  public void close() throws IOException {
    resources.close();
    delete();
  }

  private void delete() throws IOException {
    try (lock) {
      deleteOnce();
    } finally {
      try {
        Runtime.getRuntime().removeShutdownHook(onSignal);
      } catch (IllegalStateException _) {
        awaitHalt();
      }
    }
  }

  private synchronized void deleteOnce() throws IOException {
    FileTree.delete(path);
  }

  /** The command has failed only because its files are gone, which is not worth a message. */
  private static void awaitHalt() {
    while (true) {
      LockSupport.park();
    }
  }

  /** Other threads may still add files, until they stumble over the missing ones. */
  private void deleteWhileInUse() {
    for (int attempt = 1; Files.exists(path); attempt++) {
      try {
        deleteOnce();
      } catch (IOException e) {
        if (attempt >= DELETE_ATTEMPTS) {
          LoggerFactory.getLogger(WorkFolder.class)
              .warn("cannot delete {}: {}", path, e.toString());
        }
      }
      if (attempt >= DELETE_ATTEMPTS) {
        return;
      }
    }
  }
}
