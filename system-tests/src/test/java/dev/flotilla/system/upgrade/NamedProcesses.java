package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.Awaitility;

/** The processes of a test, by name. Each one's output is a file. Closing kills them. */
final class NamedProcesses implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private final Path folder;
  private final Map<String, Process> running = new ConcurrentHashMap<>();

  NamedProcesses(Path folder) {
    this.folder = folder;
  }

  void start(String name, ProcessBuilder builder) throws IOException {
    assertThat(running).doesNotContainKey(name);
    running.put(
        name, builder.redirectErrorStream(true).redirectOutput(output(name).toFile()).start());
  }

  /** Waits for the first line with this text. */
  String await(String name, String text) {
    return Awaitility.await(name + " prints " + text)
        .atMost(PATIENCE)
        .until(
            () -> {
              boolean alive = running.get(name).isAlive();
              List<String> lines = Files.readAllLines(output(name));
              String found =
                  lines.stream().filter(line -> line.contains(text)).findFirst().orElse("");
              if (found.isEmpty() && !alive) {
                throw new IllegalStateException(name + " has ended: " + lines);
              }
              return found;
            },
            found -> !found.isEmpty());
  }

  /** Writes a line to the process, and returns the rest of the line that repeats it. */
  String ask(String name, String line) throws IOException {
    running.get(name).outputWriter().append(line).append('\n').flush();
    return await(name, line + ": ").substring(line.length() + 2);
  }

  /** As by SIGTERM. */
  void stop(String name) throws InterruptedException {
    running.get(name).destroy();
    assertThat(running.get(name).waitFor(PATIENCE)).as(name + " stops").isTrue();
    running.remove(name);
  }

  private Path output(String name) {
    return folder.resolve(name + ".out");
  }

  @Override
  public void close() {
    running.values().forEach(process -> process.destroyForcibly().onExit().join());
  }
}
