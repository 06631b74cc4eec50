package dev.flotilla.common.text;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads a small text file into a string. */
public final class TextFile {
  public static final int MAX_BYTES = 4 << 20;

  private TextFile() {}

  /**
   * Returns the whole text, with an LF after each line. Fails if the file is unreadable, larger
   * than 4 MiB or not text; see {@link #describeFailure}.
   */
  public static String read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw new IOException("it has more than 4 MiB");
      }
      StringWriter text = new StringWriter();
      new TextLines(new ByteArrayInputStream(bytes), MAX_BYTES).reader().transferTo(text);
      return text.toString();
    }
  }

  /** Describes why a file could not be read. The JDK's message is often only the path. */
  public static String describeFailure(IOException failure) {
    return switch (failure) {
      case NoSuchFileException unused -> "there is no such file";
      case AccessDeniedException unused -> "permission denied";
      default -> String.valueOf(failure.getMessage());
    };
  }
}
