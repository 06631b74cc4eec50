package dev.flotilla.launcher.cluster;

import dev.flotilla.launcher.exit.CommandFailure;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Starts processes through the {@code flotilla} shell script, which sets their JVM options. */
public final class StartScript {
  private StartScript() {}

  /** Returns the path of the script that started this process, or null if there was none. */
  public static @Nullable String path() {
    return System.getProperty("flotilla.script");
  }

  /** Returns the script's path, or fails if it is null, naming the command that requires it. */
  public static String require(@Nullable String path, String requiredBy) {
    if (path == null) {
      throw CommandFailure.failed(
          requiredBy + " needs the start script, which knows how to start each process.",
          "Run ./flotilla rather than java, or name it with -Dflotilla.script=FILE.");
    }
    return path;
  }

  /**
   * Returns a builder for an unsupervised process on the same Java runtime, with its error output
   * merged into its standard output. The command is the script and its arguments.
   */
  public static ProcessBuilder processBuilder(List<String> command) {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    // Lets the script skip setup that is already done, such as finding a Java runtime.
    builder.environment().put("FLOTILLA_PREPARED", "1");
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().remove("FLOTILLA_SUPERVISED");
    return builder;
  }

  /**
   * Starts a process that outlives its terminal, in a new session if {@code setsid} exists and
   * through {@code nohup} otherwise. Everything that it prints replaces the file {@code output}.
   */
  public static Process startDetached(List<String> command, Path output) throws IOException {
    // Delete instead of truncating: an earlier process may still be writing to the old file.
    Files.deleteIfExists(output);
    return processBuilder(detachedCommand(command, StartScript::isOnPath))
        .redirectInput(new File("/dev/null"))
        .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
        .start();
  }

  static List<String> detachedCommand(List<String> command, Predicate<String> isInstalled) {
    return Stream.concat(
            Stream.of("setsid", "nohup").filter(isInstalled).limit(1), command.stream())
        .toList();
  }

  public static boolean isOnPath(String name) {
    String path = System.getenv("PATH");
    return path != null
        && Stream.of(path.split(File.pathSeparator))
            .anyMatch(
                directory -> !directory.isEmpty() && Files.isExecutable(Path.of(directory, name)));
  }
}
