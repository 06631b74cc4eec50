package dev.flotilla.transfer.file;

import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.text.TextFile;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.function.Supplier;

/** Opens temporary files for imported or exported Redis collections that do not fit in memory. */
public record ScratchFiles(Path directory) implements Supplier<SeekableByteChannel> {
  /** Uses the system's temporary directory. Honors {@code TMPDIR}, which the JDK ignores. */
  public static ScratchFiles ofSystem() {
    String directory = System.getenv().getOrDefault("TMPDIR", "");
    return new ScratchFiles(
        Path.of(directory.isEmpty() ? System.getProperty("java.io.tmpdir") : directory));
  }

  /**
   * Opens a temporary file that only its owner can read. The file is unlinked immediately, so a
   * killed process leaves nothing behind.
   */
  @Override
  public SeekableByteChannel get() {
    try {
      return Files.newByteChannel(
          Files.createTempFile(directory, "flotilla-value", null),
          StandardOpenOption.READ,
          StandardOpenOption.WRITE,
          StandardOpenOption.DELETE_ON_CLOSE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public TransferException failure(SourceKey key, UncheckedIOException e) {
    return TransferException.failed(
        "The key %s needs a temporary file, which cannot be written: %s: %s."
            .formatted(
                Refusals.printable(key.name()),
                directory,
                TextFile.describeFailure(Objects.requireNonNull(e.getCause()))),
        "The copy is incomplete. Set TMPDIR to a folder with room for the largest collection.",
        e);
  }
}
