package dev.flotilla.system.packages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;

/**
 * A working directory outside the checkout for running programs.
 *
 * @param variables overrides for the inherited environment
 */
record Workplace(Path folder, Map<String, String> variables) {
  static final Path CHECKOUT = Checkout.ROOT;
  static final Duration TIMEOUT = Duration.ofMinutes(10);

  record Result(int exitCode, String out, String err) {}

  /** A program that runs. Closing kills it. */
  record Running(Process process, Path out, Path err) implements AutoCloseable {
    Result await() throws IOException, InterruptedException {
      assertThat(process.waitFor(TIMEOUT)).as("ends: %s", printed()).isTrue();
      return new Result(process.exitValue(), Files.readString(out), Files.readString(err));
    }

    String printed() throws IOException {
      return Files.readString(out) + Files.readString(err);
    }

    @Override
    public void close() {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().onExit().join();
    }
  }

  Running start(Object... command) throws IOException {
    Path out = Files.createTempFile(folder, "program", ".out");
    Path err = Files.createTempFile(folder, "program", ".err");
    ProcessBuilder builder =
        new ProcessBuilder(Arrays.stream(command).map(String::valueOf).toList())
            .directory(folder.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    // Java reports these on standard error.
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    builder.environment().remove("JDK_JAVA_OPTIONS");
    builder.environment().putAll(variables);
    return new Running(builder.start(), out, err);
  }

  Result attempt(Object... command) throws IOException, InterruptedException {
    try (Running running = start(command)) {
      return running.await();
    }
  }

  /** Runs a program that must succeed. */
  Result run(Object... command) throws IOException, InterruptedException {
    Result result = attempt(command);
    assertThat(result.exitCode()).as("%s: %s", command[0], result).isZero();
    return result;
  }
}
