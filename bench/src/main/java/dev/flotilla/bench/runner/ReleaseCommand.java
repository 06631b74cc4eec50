package dev.flotilla.bench.runner;

import dev.flotilla.bench.report.ReleasePart;
import dev.flotilla.bench.report.ResultFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The {@code bench/run release} command, which runs the benchmarks that the README quotes and
 * writes their results into the documentation. Each of these benchmarks is a {@link ReleasePart}.
 */
@Command(
    name = "release",
    sortOptions = false,
    description = {
      "Runs the benchmarks of the README one after the other, and writes its figures and docs/internals/benchmarks.md. It takes about 90 minutes, and needs root.",
      "A part that fails keeps its previous results, and the exit code is then 1."
    })
final class ReleaseCommand implements Callable<Integer> {
  /** Runs {@code bench/run}. */
  interface Runner {
    int run(List<String> arguments) throws IOException, InterruptedException;
  }

  private final Path root;
  private final Runner runner;

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PART",
      description =
          "Reruns these parts, and keeps the results of the others: ${COMPLETION-CANDIDATES}.")
  private List<ReleasePart> only = List.of();

  @Option(names = "--render", description = "Only writes the pages from the stored results.")
  private boolean render;

  @SuppressWarnings("unused") // picocli reads it
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  private boolean help;

  @Spec private CommandSpec spec = CommandSpec.create();

  ReleaseCommand(Path root, Runner runner) {
    this.root = root;
    this.runner = runner;
  }

  /**
   * Returns a runner that invokes the {@code bench/run} script separately for each benchmark, so
   * that the script builds what that benchmark needs and cleans up its processes.
   */
  static Runner scriptRunner(Path root) {
    return arguments -> {
      ProcessBuilder command = new ProcessBuilder(root.resolve("bench/run").toString()).inheritIO();
      command.command().addAll(arguments);
      // The bench/run script that started this JVM set these variables to disable builds and the
      // creation of AOT caches. The nested script must not inherit them.
      command
          .environment()
          .keySet()
          .removeAll(List.of("FLOTILLA_PREPARED", "FLOTILLA_START_CACHE"));
      Process script = command.start();
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(script::destroy));
      return script.waitFor();
    };
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    ResultFiles docs = new ResultFiles(root);
    if (render) {
      docs.render();
      return ExitCode.OK;
    }
    List<String> failed = new ArrayList<>();
    for (ReleasePart part : only.isEmpty() ? List.of(ReleasePart.values()) : only) {
      Path results =
          root.resolve("bench/target/results").resolve(part.directory).resolve("results.jsonl");
      Files.deleteIfExists(results);
      if (runner.run(part.arguments()) == ExitCode.OK) {
        docs.store(part, ResultFiles.read(results));
        docs.render();
      } else {
        failed.add(part.toString());
      }
    }
    if (failed.isEmpty()) {
      return ExitCode.OK;
    }
    spec.commandLine()
        .getErr()
        .println(
            "error: parts have failed; repeat them with release --only "
                + String.join(",", failed));
    return ExitCode.SOFTWARE;
  }
}
