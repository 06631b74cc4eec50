package dev.flotilla.system.observability;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Runs promtool, the rule checker of Prometheus. Debian's {@code prometheus} package contains it.
 */
record Promtool(Path program) {
  private static final long TIMEOUT_SECONDS = 120;

  record Ran(int exitCode, String output) {}

  /** Finds promtool on the PATH. */
  static Optional<Promtool> find() {
    String path = System.getenv("PATH");
    if (path == null) {
      return Optional.empty();
    }
    return Pattern.compile(File.pathSeparator, Pattern.LITERAL)
        .splitAsStream(path)
        .map(folder -> Path.of(folder, "promtool"))
        .filter(Files::isExecutable)
        .findFirst()
        .map(Promtool::new);
  }

  /** Runs promtool in the repository root and waits for it to exit. */
  Ran run(List<String> arguments) throws IOException, InterruptedException {
    return run(arguments, null);
  }

  /** Runs promtool with the file as its standard input, or with empty input if the file is null. */
  Ran run(List<String> arguments, @Nullable Path input) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(program.toString()));
    command.addAll(arguments);
    Path printed = Files.createTempFile("promtool", ".out");
    try {
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .directory(RuleFiles.ROOT.toFile())
              .redirectErrorStream(true)
              .redirectOutput(printed.toFile())
              .redirectInput(input == null ? new File("/dev/null") : input.toFile());
      Process process = builder.start();
      if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
        throw new IllegalStateException(
            String.join(" ", command) + " does not end: " + Files.readString(printed));
      }
      return new Ran(process.exitValue(), Files.readString(printed));
    } finally {
      Files.deleteIfExists(printed);
    }
  }
}
