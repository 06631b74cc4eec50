package dev.flotilla.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The token in a file that may be replaced. It is read at most once a second. Thread-safe. */
final class TokenFile implements Supplier<String> {
  private static final long READ_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Path file;
  private volatile String token;
  private volatile long readNanos = System.nanoTime();

  /**
   * @throws UncheckedIOException when the file cannot be read or is empty
   */
  TokenFile(Path file) {
    this.file = file;
    try {
      this.token = read(file);
    } catch (IOException e) {
      throw new UncheckedIOException("flotilla.token-file: " + file + " cannot be read", e);
    }
  }

  private static String read(Path file) throws IOException {
    String text = Files.readString(file).strip();
    if (text.isEmpty()) {
      throw new IOException("it is empty");
    }
    return text;
  }

  @Override
  public String get() {
    long now = System.nanoTime();
    if (now - readNanos > READ_NANOS) {
      readNanos = now;
      try {
        token = read(file);
      } catch (IOException e) {
        // The file is being replaced. The last token serves until the next read.
      }
    }
    return token;
  }
}
