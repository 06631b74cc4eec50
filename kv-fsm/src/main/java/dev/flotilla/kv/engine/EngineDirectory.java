package dev.flotilla.kv.engine;

import dev.flotilla.raft.env.FileTree;
import dev.flotilla.raft.env.NioDisk;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the directory of one storage engine. The directory contains generations, which are
 * complete databases named {@code db-1, db-2, …}, and the file ACTIVE, which names the generation
 * in use. A new generation is first written completely and made durable. A rename then replaces
 * ACTIVE atomically, so that a crash leaves exactly one valid generation in use (H33 and H42).
 *
 * <p>ACTIVE.next is created before the first generation. This distinguishes an interrupted first
 * start, which can be repeated, from a store that has data but has lost ACTIVE.
 */
final class EngineDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(EngineDirectory.class);
  private static final String ACTIVE = "ACTIVE";
  private static final String NEXT_ACTIVE = "ACTIVE.next";
  private static final String RESTORED_ACTIVE = "ACTIVE.restored";
  private static final String GENERATION = "db-";

  private final Path root;

  EngineDirectory(Path root) throws IOException {
    this.root = root;
    createDirectoriesDurably(root);
  }

  /** Returns the generation in use, or null if none was ever active. Recreates a lost ACTIVE. */
  @Nullable Path active() throws IOException {
    String name;
    try {
      name = Files.readString(root.resolve(ACTIVE)).strip();
    } catch (NoSuchFileException e) {
      return recoverActive();
    }
    if (generationNumber(name) == 0 || !Files.isDirectory(root.resolve(name))) {
      throw EngineException.damaged(root.resolve(ACTIVE) + " names no generation: '" + name + "'");
    }
    return root.resolve(name);
  }

  /**
   * Determines the active generation when ACTIVE is missing. A sole generation was the active one,
   * because installing a snapshot deletes the old generation only after activating the new one.
   */
  private @Nullable Path recoverActive() throws IOException {
    List<Path> generations =
        list(root).stream()
            .filter(path -> generationNumber(path.getFileName().toString()) > 0)
            .toList();
    if (generations.isEmpty()) {
      return null;
    }
    if (generations.size() > 1) {
      throw EngineException.damaged(
          root + " holds " + generations.size() + " states, no " + ACTIVE);
    }
    Path only = generations.getFirst();
    if (only.equals(firstGeneration()) && Files.exists(root.resolve(NEXT_ACTIVE))) {
      return null;
    }
    LOG.warn("event=active-file-lost store={} using={}", root, only.getFileName());
    // The temporary file must not be ACTIVE.next. After a crash before the rename, that file would
    // look like an interrupted first start, and db-1 would be discarded.
    activate(only, RESTORED_ACTIVE);
    return only;
  }

  /** Creates ACTIVE.next, and returns the first generation's path for the caller to activate. */
  Path beginFirstGeneration() throws IOException {
    writeName(firstGeneration(), NEXT_ACTIVE);
    fsyncDirectory(root);
    return firstGeneration();
  }

  private Path firstGeneration() {
    return root.resolve(GENERATION + 1);
  }

  /** Returns the path for a new generation, with a number higher than all existing ones. */
  Path nextGeneration() throws IOException {
    long highest = 0;
    for (Path path : list(root)) {
      highest = Math.max(highest, generationNumber(path.getFileName().toString()));
    }
    return root.resolve(GENERATION + (highest + 1));
  }

  /** Activates a generation, whose content must already be durable. */
  void activate(Path generation) throws IOException {
    activate(generation, NEXT_ACTIVE);
  }

  private void activate(Path generation, String temporary) throws IOException {
    fsyncDirectory(root);
    writeName(generation, temporary);
    Files.move(root.resolve(temporary), root.resolve(ACTIVE), StandardCopyOption.ATOMIC_MOVE);
    fsyncDirectory(root);
  }

  private void writeName(Path generation, String file) throws IOException {
    fsync(Files.writeString(root.resolve(file), generation.getFileName() + "\n"));
  }

  /** Deletes any files left by a crash, and all generations but {@code keep}, which may be null. */
  void clean(@Nullable Path keep) throws IOException {
    // After an interrupted first start, keep ACTIVE.next. Otherwise a crash during this cleanup
    // could leave only a half-deleted db-1, which recoverActive() would activate.
    Path marker = root.resolve(keep == null ? NEXT_ACTIVE : ACTIVE);
    for (Path path : list(root)) {
      if (!path.equals(keep) && !path.equals(marker)) {
        FileTree.delete(path);
      }
    }
  }

  /** Returns a path for scratch files on the same file system, after deleting any existing ones. */
  Path scratch() throws IOException {
    Path scratch = root.resolve("scratch");
    FileTree.delete(scratch);
    return scratch;
  }

  static List<Path> list(Path directory) throws IOException {
    try (var paths = Files.list(directory)) {
      return new ArrayList<>(paths.sorted().toList());
    }
  }

  static void fsync(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      NioDisk.force(channel, /* metadata= */ true);
    }
  }

  static void fsyncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      NioDisk.force(channel, /* metadata= */ true);
    }
  }

  /** Returns the number in a generation's name, or 0 if the name does not denote a generation. */
  private static long generationNumber(String name) {
    if (!name.matches(GENERATION + "[1-9][0-9]{0,17}")) {
      return 0;
    }
    return Long.parseLong(name.substring(GENERATION.length()));
  }

  private static void createDirectoriesDurably(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      return;
    }
    Path parent = directory.toAbsolutePath().getParent();
    if (parent == null) {
      throw new IOException("cannot create a folder at " + directory);
    }
    createDirectoriesDurably(parent);
    Files.createDirectory(directory);
    fsyncDirectory(parent);
  }
}
