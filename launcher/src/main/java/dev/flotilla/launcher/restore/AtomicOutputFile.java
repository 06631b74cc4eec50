package dev.flotilla.launcher.restore;

import dev.flotilla.backup.storage.PrivateFiles;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.text.TextFile;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;

/**
 * An output file with restricted permissions that is written under a temporary name, and renamed
 * only when it is complete and durable.
 */
final class AtomicOutputFile implements Closeable {
  private final Path file;
  private final Path temporary;
  private final FileChannel channel;

  /** Creates the temporary file, replacing one that a killed command may have left behind. */
  AtomicOutputFile(Path file) {
    this.file = file.toAbsolutePath();
    temporary = this.file.resolveSibling("." + file.getFileName() + ".unfinished");
    try {
      Files.deleteIfExists(temporary);
      channel = PrivateFiles.createFile(temporary);
    } catch (IOException e) {
      throw CommandFailure.failed(
          file + " cannot be written: " + TextFile.describeFailure(e) + ".", "", e);
    }
    temporary.toFile().deleteOnExit();
  }

  /** Returns an unbuffered stream, which need not be flushed before {@link #commit}. */
  PrintStream stream() {
    return new PrintStream(Channels.newOutputStream(channel), false, StandardCharsets.UTF_8);
  }

  void commit() throws IOException {
    channel.force(true);
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    PrivateFiles.sync(Objects.requireNonNull(file.getParent()));
  }

  @Override
  public void close() throws IOException {
    channel.close();
    Files.deleteIfExists(temporary);
  }
}
