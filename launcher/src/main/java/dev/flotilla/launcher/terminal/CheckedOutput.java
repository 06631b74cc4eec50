package dev.flotilla.launcher.terminal;

import dev.flotilla.launcher.exit.ExitCode;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Wraps standard output and records write failures, which a {@code PrintStream} swallows. */
public final class CheckedOutput extends FilterOutputStream {
  private volatile @Nullable IOException failure;

  public CheckedOutput(OutputStream out) {
    super(out);
  }

  @Override
  public void write(int next) throws IOException {
    write(new byte[] {(byte) next}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  /**
   * Changes a successful exit code to 1 if output was lost. A closed pipe, as in {@code flotilla
   * scan | head}, is not a failure.
   */
  public int exitCode(int code) {
    IOException writeFailure = failure;
    if (code != ExitCode.DONE || writeFailure == null || isBrokenPipe(writeFailure)) {
      return code;
    }
    System.err.println("error: Standard output cannot be written: " + writeFailure.getMessage());
    return ExitCode.FAILED;
  }

  /**
   * Returns whether the failure is a broken pipe. The JDK reports the cause only in a localized
   * message, so this method provokes a broken pipe and compares the two messages.
   */
  private static boolean isBrokenPipe(IOException failure) {
    try {
      Pipe pipe = Pipe.open();
      pipe.source().close();
      try (Pipe.SinkChannel sink = pipe.sink()) {
        sink.write(ByteBuffer.allocate(1));
      }
      return false;
    } catch (IOException broken) {
      return Objects.equals(broken.getMessage(), failure.getMessage());
    }
  }
}
