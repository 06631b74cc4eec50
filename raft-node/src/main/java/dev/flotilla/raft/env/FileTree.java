package dev.flotilla.raft.env;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/** Deletes directory trees in the local file system. */
public final class FileTree {
  private FileTree() {}

  /**
   * Deletes the directory with everything in it, if it exists. Symbolic links are deleted, not
   * followed. Fails at the first file that cannot be deleted, and leaves the rest.
   */
  public static void delete(Path root) throws IOException {
    if (!Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    if (Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)) {
      try (DirectoryStream<Path> children = Files.newDirectoryStream(root)) {
        for (Path child : children) {
          delete(child);
        }
      } catch (DirectoryIteratorException e) {
        throw new IOException("cannot list " + root, e);
      }
    }
    Files.delete(root);
  }
}
