package dev.flotilla.raft.env;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Creates or replaces a file so that readers, and a crash, find the old content or all of the new.
 * Closing it before {@link #commit} leaves no trace. Code that runs on a {@link Disk} uses {@link
 * DiskFiles#writeAtomically} instead.
 */
public final class AtomicFile implements Closeable {
  public static final String PRIVATE = "rw-------";
  public static final String PUBLIC = "rw-r--r--";

  /** Ends the name of the temporary file, unless the caller chooses one. */
  public static final String SUFFIX = ".next";

  private final Path file;
  private final Path temporary;
  private final FileChannel channel;
  private boolean isCommitted;

  public AtomicFile(Path file, String permissions) throws IOException {
    this(file, file.resolveSibling(file.getFileName() + SUFFIX), permissions);
  }

  /**
   * Creates the temporary file, in place of one that a crash has left.
   *
   * @param permissions what the file has from its creation on, less the umask
   */
  public AtomicFile(Path file, Path temporary, String permissions) throws IOException {
    this.file = file;
    this.temporary = temporary;
    Files.deleteIfExists(temporary);
    channel =
        FileChannel.open(
            temporary,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions)));
  }

  public static void write(Path file, String text, String permissions) throws IOException {
    try (AtomicFile next = new AtomicFile(file, permissions)) {
      next.write(text.getBytes(StandardCharsets.UTF_8));
      next.commit();
    }
  }

  public void write(byte[] content) throws IOException {
    Channels.newOutputStream(channel).write(content);
  }

  public FileChannel channel() {
    return channel;
  }

  /** Returns the file that is being written, whose owner and permissions the result will have. */
  public Path temporary() {
    return temporary;
  }

  /** Gives the content the file's name, and makes both durable. */
  public void commit() throws IOException {
    channel.force(true);
    channel.close();
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    isCommitted = true;
    try (FileChannel directory = FileChannel.open(file.resolveSibling("."))) {
      directory.force(true);
    }
  }

  @Override
  public void close() throws IOException {
    if (!isCommitted) {
      channel.close();
      Files.deleteIfExists(temporary);
    }
  }
}
