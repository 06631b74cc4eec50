package dev.flotilla.launcher.restart;

import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Pattern;

/** Runs an operator's shell command with a timeout, and shows the end of its output if it fails. */
record OperatorShell(Duration timeout) {
  /**
   * Matches the values that are safe to substitute into a command. Nodes and balancers choose their
   * own names, so a value must not contain shell metacharacters or look like an option.
   */
  private static final Pattern SAFE_VALUE = Pattern.compile("[A-Za-z0-9:_][A-Za-z0-9.:_%-]*");

  private static final int OUTPUT_TAIL_BYTES = 2_000;
  private static final long POLL_MILLIS = 20;

  static String substitute(String command, String placeholder, String value) {
    if (command.contains(placeholder) && !SAFE_VALUE.matcher(value).matches()) {
      throw CommandFailure.failed(
          "'%s' cannot stand for %s in a shell command.".formatted(value, placeholder), "");
    }
    return command.replace(placeholder, value);
  }

  /** Runs a command with {@code sh -c}, calling {@code onPoll} repeatedly while it runs. */
  void run(String command, Runnable onPoll) throws InterruptedException {
    try {
      // Capture the output in a file instead of a pipe. A server that the command starts inherits
      // the output, and its writes would fail once this process closed the pipe.
      Path output = Files.createTempFile("flotilla-restart", ".out");
      try {
        run(command, output, onPoll);
      } finally {
        Files.deleteIfExists(output);
      }
    } catch (IOException e) {
      throw CommandFailure.failed("Cannot run %s: %s.".formatted(command, e.getMessage()), "", e);
    }
  }

  private void run(String command, Path output, Runnable onPoll)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder("sh", "-c", command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    process.getOutputStream().close();
    boolean exited =
        Poller.SYSTEM.until(
            () -> {
              onPoll.run();
              return !process.isAlive();
            },
            timeout,
            POLL_MILLIS);
    if (!exited) {
      ProcessHandle[] children = process.descendants().toArray(ProcessHandle[]::new);
      process.destroyForcibly();
      for (ProcessHandle child : children) {
        child.destroy();
      }
    }
    if (!exited || process.exitValue() != 0) {
      String outcome =
          exited ? "ended with exit code " + process.exitValue() : "did not end in time";
      throw CommandFailure.failed(
          "The command %s: %s%n%s".formatted(outcome, command, tail(output)).strip(), "");
    }
  }

  private static String tail(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(Math.max(0, Files.size(file) - OUTPUT_TAIL_BYTES));
      return new String(in.readNBytes(OUTPUT_TAIL_BYTES), StandardCharsets.UTF_8);
    }
  }
}
