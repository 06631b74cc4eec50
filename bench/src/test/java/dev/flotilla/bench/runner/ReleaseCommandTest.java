package dev.flotilla.bench.runner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.report.ReleasePart;
import dev.flotilla.bench.report.ResultFiles;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.testbed.BenchWorkspace;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;
import picocli.CommandLine.ExitCode;

final class ReleaseCommandTest {
  @TempDir private Path root;

  @ParameterizedTest
  @EnumSource
  void theRunnerKnowsTheOptionsOfEachPart(ReleasePart part) {
    CommandLine runner = RunnerMain.commandLine(new BenchWorkspace(root, root, root, "absent"));

    assertThat(runner.parseArgs(part.arguments().toArray(String[]::new)).unmatched()).isEmpty();
  }

  @Test
  void aPartThatFailsKeepsItsFormerResultsAndTheOthersGoOn() throws IOException {
    ResultFiles manual = new ResultFiles(Path.of("..")).copyTo(root);
    manual.store(ReleasePart.REDIS, resultsOf("former"));
    ReleaseCommand command =
        new ReleaseCommand(
            root,
            arguments -> {
              Path folder = root.resolve("bench/target/results").resolve(arguments.getFirst());
              ResultFiles.store(
                  resultsOf("latest"), Files.createDirectories(folder).resolve("results.jsonl"));
              return arguments.contains("redis") ? ExitCode.SOFTWARE : ExitCode.OK;
            });
    StringWriter told = new StringWriter();

    int exitCode =
        new CommandLine(command)
            .setErr(new PrintWriter(told))
            .execute("--only", "redis,transactions");

    assertThat(exitCode).isEqualTo(ExitCode.SOFTWARE);
    assertThat(told.toString()).contains("release --only redis");
    assertThat(root.resolve("docs/internals/benchmarks.md"))
        .content()
        .containsSubsequence("## The Redis port", "`former`", "## Transactions", "`latest`");
  }

  private static StoredRun resultsOf(String commit) {
    return new StoredRun(
        new StoredRun.Conditions(commit, "2026-01-02", "2 cores", "a JVM", "1GiB", Map.of()),
        List.of());
  }
}
