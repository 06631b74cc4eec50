package dev.flotilla.bench.runner;

import dev.flotilla.bench.beyond.BeyondBenchmark;
import dev.flotilla.bench.jobs.JobsBenchmark;
import dev.flotilla.bench.redis.BystanderBenchmark;
import dev.flotilla.bench.redis.MigrationBenchmark;
import dev.flotilla.bench.redis.RedisBenchmark;
import dev.flotilla.bench.redis.ScaleBenchmark;
import dev.flotilla.bench.targets.TargetsBenchmark;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.transactions.TransactionsBenchmark;
import java.nio.file.Path;
import java.util.Arrays;
import picocli.CommandLine;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.ParameterException;

/** The main class that the {@code bench/run} script starts after building the project. */
public final class RunnerMain {
  private static final int WORKSPACE_ARGUMENTS = 4;
  private static final int USAGE_WIDTH = 104;

  private RunnerMain() {}

  /**
   * Runs a benchmark. The script passes the components of a {@link BenchWorkspace} first, followed
   * by the user's arguments.
   */
  public static void main(String[] arguments) {
    BenchWorkspace workspace =
        new BenchWorkspace(
            Path.of(arguments[0]), Path.of(arguments[1]), Path.of(arguments[2]), arguments[3]);
    System.exit(
        commandLine(workspace)
            .execute(Arrays.copyOfRange(arguments, WORKSPACE_ARGUMENTS, arguments.length)));
  }

  static CommandLine commandLine(BenchWorkspace workspace) {
    // Without a subcommand, the performance targets are measured.
    return new CommandLine(new TargetsBenchmark(workspace))
        .addSubcommand(
            new ReleaseCommand(workspace.root(), ReleaseCommand.scriptRunner(workspace.root())))
        .addSubcommand(new BeyondBenchmark(workspace))
        .addSubcommand(new TransactionsBenchmark(workspace))
        .addSubcommand(new JobsBenchmark(workspace))
        .addSubcommand(new RedisBenchmark(workspace))
        .addSubcommand(new BystanderBenchmark(workspace))
        .addSubcommand(new MigrationBenchmark(workspace))
        .addSubcommand(new ScaleBenchmark(workspace))
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setOverwrittenOptionsAllowed(true)
        .setUsageHelpWidth(USAGE_WIDTH)
        .setExecutionStrategy(RunnerMain::execute)
        .setExecutionExceptionHandler((e, line, _) -> {
          line.getErr().println("error: " + e.getMessage());
          return ExitCode.SOFTWARE;
        });
  }

  /**
   * Runs the selected command. Options before a subcommand are rejected, because they would apply
   * to the top-level command and be silently ignored.
   */
  private static int execute(CommandLine.ParseResult parsed) {
    if (parsed.hasSubcommand() && !parsed.matchedOptions().isEmpty()) {
      throw new ParameterException(
          parsed.commandSpec().commandLine(), "Options follow the name of the command.");
    }
    return new CommandLine.RunLast().execute(parsed);
  }
}
