package dev.flotilla.system.upgrade;

import dev.flotilla.system.cluster.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;

/** A program of {@code resources/upgrade} that runs with the client jar of a release. */
final class ClientApplication implements AutoCloseable {
  private final Path output;
  private final Process process;

  ClientApplication(Release release, Path output, String source, String... arguments)
      throws IOException {
    this.output = output;
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", release.classPath()));
    command.add("src/test/resources/upgrade/" + source);
    command.addAll(List.of(arguments));
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
  }

  /**
   * Sends a line that has not been sent before, waits until the program prints {@code line:
   * result}, and returns the result.
   */
  String ask(String line) throws IOException {
    process.outputWriter().append(line).append('\n').flush();
    String start = line + ": ";
    return Awaitility.await(output.getFileName() + " has " + start)
        .atMost(UpgradedCluster.PATIENCE)
        .until(
            () -> {
              boolean alive = process.isAlive();
              List<String> lines = Files.readAllLines(output);
              Optional<String> found =
                  lines.stream().filter(it -> it.startsWith(start)).findFirst();
              if (found.isEmpty() && !alive) {
                throw new IllegalStateException("the program has ended: " + lines);
              }
              return found;
            },
            Optional::isPresent)
        .orElseThrow()
        .substring(start.length());
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
