package dev.flotilla.system.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.json.Json;
import dev.flotilla.testing.Checkout;
import dev.flotilla.testing.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of a manual page in a temporary directory, and stops the processes that they
 * start.
 */
abstract class PageShell {
  final Path root = Checkout.ROOT;

  /** Texts of the page, and what a test uses in their place. */
  final Map<String, String> replacements =
      new HashMap<>(
          Map.of(
              "port 18080", "port " + FreePorts.base(), "port 28080", "port " + FreePorts.base()));

  private final List<Process> background = new ArrayList<>();

  @TempDir Path directory;

  Instant awaitCutAfter(Instant time) {
    return Awaitility.await("a cut after " + time)
        .atMost(Duration.ofSeconds(40))
        .pollInterval(Duration.ofMillis(250))
        .until(this::newestCut, cut -> cut.isAfter(time));
  }

  private Instant newestCut() {
    CommandRun list = new CommandRun();
    list.run("backup", "list", directory.resolve("backups").toString(), "-o", "json");
    return Json.MAPPER.readTree(list.out()).findValuesAsString("to").stream()
        .map(Instant::parse)
        .max(Instant::compareTo)
        .orElse(Instant.EPOCH);
  }

  String run(String written) throws IOException, InterruptedException {
    String command = written;
    for (Map.Entry<String, String> replacement : replacements.entrySet()) {
      command = command.replace(replacement.getKey(), replacement.getValue());
    }
    boolean goesOn = command.endsWith(" &");
    Path output = Files.createTempFile(directory, "command", ".out");
    ProcessBuilder builder =
        new ProcessBuilder(
                "bash",
                "-c",
                goesOn ? "exec " + command.substring(0, command.length() - 2) : command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    Map<String, String> environment = builder.environment();
    environment.put("PATH", root + File.pathSeparator + System.getenv("PATH"));
    environment.put("FLOTILLA_PREPARED", "1");
    environment.put("FLOTILLA_START_CACHE", "off");
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    Process process = builder.start();
    background.add(process);
    if (goesOn) {
      return "";
    }
    assertThat(process.waitFor(2, TimeUnit.MINUTES)).as(command).isTrue();
    String printed = Files.readString(output);
    assertThat(process.exitValue()).as("%s%n%s", command, printed).isZero();
    return printed;
  }

  @AfterEach
  void stopEverything() {
    List<ProcessHandle> started = new ArrayList<>();
    background.forEach(process -> started.add(process.toHandle()));
    for (String cluster : List.of("flotilla-data", "before")) {
      ProcessFile.read(directory.resolve(cluster))
          .flatMap(file -> ProcessHandle.of(file.launcherPid()))
          .ifPresent(started::add);
    }
    started.forEach(ProcessHandle::destroyForcibly);
    started.forEach(process -> process.onExit().join());
  }
}
