package dev.flotilla.bench;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** {@code flotilla bench}: puts load on a running cluster. */
@Command(
    name = "bench",
    description = "Generates load on a running cluster.",
    subcommands = {RunCommand.class, EtcdCommand.class})
public final class BenchCommand implements Runnable {
  private static final int USAGE_WIDTH = 104;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Shows this help.")
  private boolean help;

  @Spec private CommandSpec spec = CommandSpec.create();

  /**
   * Returns the command line with its subcommands and help. A failure is printed as one line,
   * without a stack trace.
   */
  public static CommandLine commandLine() {
    return new CommandLine(new BenchCommand())
        .setCommandName("flotilla bench")
        .setCaseInsensitiveEnumValuesAllowed(true)
        .registerConverter(BalancerAddress.class, BalancerAddress::parse)
        .setUsageHelpWidth(USAGE_WIDTH)
        .setExecutionExceptionHandler((exception, command, parsed) -> {
          command.getErr().println("error: " + exception);
          return CommandLine.ExitCode.SOFTWARE;
        });
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "A subcommand is missing: run or etcd.");
  }
}
