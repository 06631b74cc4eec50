package dev.flotilla.system.redis;

import dev.flotilla.system.cluster.HostTools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A child process that uses Redis client libraries. The process is killed when the thread that
 * started it exits.
 */
final class LibraryProgram implements AutoCloseable {
  private final String name;
  private final List<String> libraries;
  private final ProcessBuilder builder;
  private final Path output;
  private final Path errors;
  private @Nullable Process process;

  /** Prepares a process that runs the named client libraries. */
  LibraryProgram(Path folder, String name, List<String> libraries, String... command) {
    this.name = name;
    this.libraries = libraries;
    output = folder.resolve(name + ".out");
    errors = folder.resolve(name + ".err");
    List<String> line = new ArrayList<>(List.of("setpriv", "--pdeathsig", "KILL"));
    line.addAll(List.of(command));
    builder =
        new ProcessBuilder(line)
            .redirectOutput(Redirect.appendTo(output.toFile()))
            .redirectError(Redirect.appendTo(errors.toFile()));
    builder.environment().put("PYTHONDONTWRITEBYTECODE", "1");
  }

  List<String> libraries() {
    return libraries;
  }

  void start() {
    try {
      process = builder.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  boolean isAlive() {
    return process != null && process.isAlive();
  }

  void signal(String signal) {
    HostTools.run("kill", "-" + signal, Long.toString(Objects.requireNonNull(process).pid()));
  }

  /** Returns the complete lines of standard output from all runs of the program. */
  Stream<String> lines() {
    String text = HostTools.read(output);
    return text.substring(0, text.lastIndexOf('\n') + 1).lines();
  }

  String lastWords() {
    String text = HostTools.read(errors);
    return name + " has ended: " + text.substring(Math.max(0, text.length() - 1_000));
  }

  @Override
  public void close() {
    if (process != null) {
      List<ProcessHandle> children = process.descendants().toList();
      process.destroyForcibly().onExit().join();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }
}
