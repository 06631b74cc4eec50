package dev.flotilla.launcher.data;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.text.TextFile;
import dev.flotilla.launcher.exit.CommandFailure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads the values and files that arguments specify, where {@code -} means standard input. */
final class ValueInput {
  /** The largest value size that any cluster accepts. */
  static final int MAX_BYTES = ValueLimits.MAX_BYTES;

  private static final Path STDIN_PATH = Path.of("/proc/self/fd/0");

  private ValueInput() {}

  static byte[] bytes(String argument) {
    return argument.equals("-") ? read(standardInput()) : argument.getBytes(StandardCharsets.UTF_8);
  }

  /** Opens a file argument; null and - stand for standard input. */
  static InputStream open(@Nullable Path file, Supplier<InputStream> standardInput) {
    if (file == null || isStandardInput(file)) {
      return standardInput.get();
    }
    if (Files.isDirectory(file)) {
      throw CommandFailure.failed(file + " is a folder, not a file.", "");
    }
    try {
      return Files.newInputStream(file);
    } catch (NoSuchFileException e) {
      throw CommandFailure.failed("There is no file " + file + ".", "", e);
    } catch (IOException e) {
      throw CommandFailure.failed(
          file + " cannot be read: " + TextFile.describeFailure(e) + ".", "", e);
    }
  }

  static boolean isStandardInput(Path file) {
    return file.equals(Path.of("-"));
  }

  static byte[] read(InputStream in) {
    byte[] value;
    try {
      value = in.readNBytes(MAX_BYTES + 1);
    } catch (IOException e) {
      throw unreadable(String.valueOf(e.getMessage()));
    }
    if (value.length > MAX_BYTES) {
      throw CommandFailure.failed("The value on standard input is larger than 4 MiB.", "");
    }
    return value;
  }

  /**
   * Returns standard input, or fails if the process was started with standard input closed. File
   * descriptor 0 then refers to the first file that the JVM opened.
   */
  static InputStream standardInput() {
    try {
      if (STDIN_PATH.toRealPath().startsWith(System.getProperty("java.home"))) {
        throw unreadable("it is closed");
      }
    } catch (IOException e) {
      // Standard input is a pipe, or the system has no /proc.
    }
    return System.in;
  }

  private static CommandFailure unreadable(String reason) {
    return CommandFailure.failed(
        "Standard input cannot be read: " + reason + ".", "Nothing was sent.");
  }
}
