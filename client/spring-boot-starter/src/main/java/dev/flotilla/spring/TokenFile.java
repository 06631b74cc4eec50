package dev.flotilla.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Supplies an authentication token from a file that may be replaced at runtime. The file is read at
 * most once per second. This class is thread-safe.
 */
final class TokenFile implements Supplier<String> {
  private static final long REFRESH_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Path file;
  private volatile String token;
  private volatile long lastReadNanos = System.nanoTime();

  /** Throws {@link UncheckedIOException} if the file is unreadable or empty. */
  TokenFile(Path file) {
    this.file = file;
    try {
      this.token = read(file);
    } catch (IOException e) {
      throw new UncheckedIOException("flotilla.token-file: " + file + " cannot be read", e);
    }
  }

  private static String read(Path file) throws IOException {
    String text = Files.readString(file).replace("\uFEFF", "").strip();
    if (text.isEmpty()) {
      throw new IOException("it is empty");
    }
    return text;
  }

  @Override
  public String get() {
    long now = System.nanoTime();
    if (now - lastReadNanos > REFRESH_INTERVAL_NANOS) {
      lastReadNanos = now;
      try {
        token = read(file);
      } catch (IOException e) {
        // The file is probably being replaced. Keep the last token until the next read.
      }
    }
    return token;
  }
}
