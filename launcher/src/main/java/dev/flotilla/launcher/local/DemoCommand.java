package dev.flotilla.launcher.local;

import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Implements {@code flotilla demo}, which runs the {@link DemoTour} on a temporary cluster. */
@Command(
    name = "demo",
    description = {
      "A guided tour of about a minute: a leader dies, the cluster grows, nothing is lost.",
      "Starts ten processes on separate ports, writes keys, and kills a leader with kill -9.",
      "Measures the failover, checks the keys, restarts the node and compares all replicas. Adds",
      "a group under load. Then stops the cluster and deletes its data."
    },
    footer = {
      "  flotilla demo",
      "  flotilla demo --base-port 28080 --keep",
      "  flotilla demo -o json               prints only the final results"
    })
public final class DemoCommand implements Callable<Integer> {
  private static final String KEEP_ADVICE = "To keep its data and logs: flotilla demo --keep";
  private static final String BUSY_ADVICE =
      "Its ten processes need some free processor time; try again when the machine has it. "
          + KEEP_ADVICE;
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  @Option(
      names = "--base-port",
      paramLabel = "PORT",
      description =
          "As in flotilla up. Default: 28080, so that it can run alongside your own cluster.")
  private int basePort = 28_080;

  @Option(names = "--keep", description = "Keeps the data, and prints its location.")
  private boolean keep;

  @Mixin private OutputOption output = new OutputOption();

  private final Terminal terminal;

  public DemoCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    String script = StartScript.require(StartScript.path(), "The demo");
    Path directory = Files.createTempDirectory("flotilla-demo-");
    Path data = directory.resolve("data");
    DemoTour.Results results;
    Process cluster = start(script, data, directory.resolve("up.err"));
    try {
      results = new DemoTour(output.json() ? terminal.stderrOnly() : terminal, data).run();
    } catch (CommandFailure e) {
      // Replace the advice, which assumes that the cluster is still running.
      throw new CommandFailure(
          e.exitCode(),
          "The demo ended early: " + e.text(),
          e.exitCode() == ExitCode.NO_QUORUM ? BUSY_ADVICE : KEEP_ADVICE,
          e);
    } finally {
      stop(cluster);
      if (!keep) {
        FileTree.delete(directory);
      } else if (!output.json()) {
        terminal.line("The data is in " + data + ".");
      }
    }
    ObjectNode document = Json.MAPPER.valueToTree(results);
    document.put("dataDirectory", keep ? data.toString() : null);
    output.print(
        terminal, document, "Your turn: " + terminal.bold("flotilla up") + ", or flotilla --help.");
    return ExitCode.DONE;
  }

  private Process start(String script, Path data, Path errors) throws IOException {
    ProcessBuilder builder =
        StartScript.processBuilder(
            List.of(
                script,
                "up",
                "--supervised", // The cluster then exits with this process.
                "--processes",
                "--enable-chaos",
                "--output",
                "json",
                "--data-dir",
                data.toString(),
                "--base-port",
                Integer.toString(basePort)));
    Process launcher = builder.redirectErrorStream(false).redirectError(errors.toFile()).start();
    // flotilla up prints one line when the cluster is ready, and nothing if it cannot start.
    if (launcher.inputReader(StandardCharsets.UTF_8).readLine() == null) {
      throw startFailure(Files.readString(errors));
    }
    return launcher;
  }

  /** Converts the last error line of {@code flotilla up -o json} to a failure. */
  static CommandFailure startFailure(String errors) {
    String last = errors.lines().filter(line -> !line.isBlank()).reduce("", (_, next) -> next);
    // Errors from the JVM itself are not JSON.
    JsonNode document =
        Json.parseObject(last.getBytes(StandardCharsets.UTF_8))
            .orElseGet(Json.MAPPER::createObjectNode);
    int exitCode = document.path("exitCode").asInt(ExitCode.FAILED);
    return new CommandFailure(
        exitCode,
        "The demo's cluster did not start: " + document.path("error").asString(last),
        exitCode == ExitCode.NO_QUORUM ? BUSY_ADVICE : document.path("advice").asString(""));
  }

  private static void stop(Process cluster) throws InterruptedException {
    cluster.destroy();
    if (!cluster.waitFor(STOP_TIMEOUT)) {
      cluster.descendants().forEach(ProcessHandle::destroyForcibly);
      cluster.destroyForcibly();
    }
  }
}
