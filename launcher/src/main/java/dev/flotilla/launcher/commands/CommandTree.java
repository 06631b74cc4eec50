package dev.flotilla.launcher.commands;

import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.UnknownOutcomeException;
import dev.flotilla.common.text.Failures;
import dev.flotilla.common.text.Urls;
import dev.flotilla.launcher.admin.AccessCommand;
import dev.flotilla.launcher.admin.BalancersCommand;
import dev.flotilla.launcher.admin.CertCommand;
import dev.flotilla.launcher.admin.ClusterCommands;
import dev.flotilla.launcher.admin.InitCommand;
import dev.flotilla.launcher.admin.MembersCommand;
import dev.flotilla.launcher.admin.StepDownCommand;
import dev.flotilla.launcher.admin.UpgradeCommand;
import dev.flotilla.launcher.backup.BackupCommand;
import dev.flotilla.launcher.data.BatchCommand;
import dev.flotilla.launcher.data.DuCommand;
import dev.flotilla.launcher.data.ElectCommand;
import dev.flotilla.launcher.data.ExpiryCommands;
import dev.flotilla.launcher.data.ExportCommand;
import dev.flotilla.launcher.data.ImportCommand;
import dev.flotilla.launcher.data.KeyCommands;
import dev.flotilla.launcher.data.LockCommand;
import dev.flotilla.launcher.data.ScanCommand;
import dev.flotilla.launcher.data.TxnCommand;
import dev.flotilla.launcher.data.WatchCommand;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.load.SlowCommand;
import dev.flotilla.launcher.load.TopCommand;
import dev.flotilla.launcher.local.BalancerCommand;
import dev.flotilla.launcher.local.ChaosCommand;
import dev.flotilla.launcher.local.DemoCommand;
import dev.flotilla.launcher.local.LogsCommand;
import dev.flotilla.launcher.local.NodeCommand;
import dev.flotilla.launcher.local.StartCommand;
import dev.flotilla.launcher.local.StopCommand;
import dev.flotilla.launcher.local.UpCommand;
import dev.flotilla.launcher.options.EmptyOptions;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.recover.RecoverCommand;
import dev.flotilla.launcher.restart.RestartCommand;
import dev.flotilla.launcher.restore.RestoreCommand;
import dev.flotilla.launcher.restore.UndeleteCommand;
import dev.flotilla.launcher.setup.SetupCommand;
import dev.flotilla.launcher.shell.ShellCommand;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.launcher.topology.GroupsCommand;
import dev.flotilla.launcher.topology.LimitsCommand;
import dev.flotilla.launcher.topology.NodesCommand;
import dev.flotilla.launcher.topology.PlacementCommand;
import dev.flotilla.launcher.topology.QuotasCommand;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.Version;
import dev.flotilla.server.json.Json;
import dev.flotilla.transfer.TransferException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Constructor;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Builds the picocli tree of commands, and converts exceptions to messages and exit codes. */
public final class CommandTree {
  private static final int USAGE_WIDTH = 104;
  private static final String SEE_STATUS = "See flotilla status.";

  private CommandTree() {}

  /** Command names, in the order that the help lists them. */
  private static final List<String> NAMES =
      List.of(
          """
          up start stop setup restart logs node init balancer
          get set delete scan du cas incr ttl expire batch txn shell lock elect watch export import backup restore undelete recover
          status top slow watch-cluster health step-down verify demo completion groups nodes balancers placement quota limits members upgrade access cert
          chaos bench simulate\
          """
              .split("\\s+"));

  /** Builds the command line with all subcommands. */
  public static CommandLine of(Terminal terminal) {
    return of(terminal, NAMES);
  }

  /** Runs a command and returns its exit code. */
  public static int execute(Terminal terminal, String... arguments) {
    try {
      return forCommand(terminal, arguments.length == 0 ? "" : arguments[0]).execute(arguments);
    } finally {
      terminal.setInterruptNotice("");
    }
  }

  /**
   * Builds a command line with only the named subcommand, because building all subcommands takes
   * longer than running most of them. Builds all subcommands if the name is unknown.
   */
  public static CommandLine forCommand(Terminal terminal, String name) {
    // The completion script lists all commands, so it needs the full tree.
    boolean buildsOne = NAMES.contains(name) && !name.equals("completion");
    return of(terminal, buildsOne ? List.of(name) : NAMES);
  }

  private static CommandLine of(Terminal terminal, List<String> names) {
    CommandLine root = withHelp(fromAnnotations(new RootCommand(terminal)));
    root.getCommandSpec()
        .addOption(flag("-V", "--version", "Shows the version.").versionHelp(true).build())
        .version("flotilla %s (Java %d)".formatted(Version.text(), Runtime.version().feature()));
    for (String name : names) {
      root.addSubcommand(name, command(name, terminal));
    }
    OptionConverters.register(root);
    root.setColorScheme(CommandLine.Help.defaultColorScheme(Ansi.OFF));
    root.setOut(new PrintWriter(terminal.out(), true, StandardCharsets.UTF_8));
    root.setUsageHelpWidth(USAGE_WIDTH);
    root.setExpandAtFiles(false); // A value may begin with @.
    root.setCaseInsensitiveEnumValuesAllowed(true);
    root.setExecutionStrategy(parsed -> {
      EmptyOptions.refuse(parsed);
      return new CommandLine.RunLast().execute(parsed);
    });
    root.setParameterExceptionHandler((exception, _) -> reportUsage(terminal, exception));
    root.setExecutionExceptionHandler(
        (exception, commandLine, parsed) -> reportFailure(terminal, exception, parsed));
    return root;
  }

  private static CommandLine command(String name, Terminal terminal) {
    return switch (name) {
      case "up" -> withHelp(fromAnnotations(new UpCommand(terminal)));
      case "start" -> withHelp(fromAnnotations(new StartCommand(terminal)));
      case "stop" -> withHelp(fromAnnotations(new StopCommand(terminal)));
      case "setup" ->
          withHelp(fromAnnotations(new SetupCommand(terminal, CommandTree::forCommand)));
      case "restart" -> withHelp(fromAnnotations(new RestartCommand(terminal)));
      case "logs" -> withHelp(fromAnnotations(new LogsCommand(terminal)));
      case "node" -> withHelp(fromAnnotations(new NodeCommand(terminal)));
      case "init" -> withHelp(fromAnnotations(new InitCommand(terminal)));
      case "balancer" -> withHelp(fromAnnotations(new BalancerCommand(terminal)));
      case "scan" -> withHelp(fromAnnotations(new ScanCommand(terminal)));
      case "du" -> withHelp(fromAnnotations(new DuCommand(terminal)));
      case "batch" -> withHelp(fromAnnotations(new BatchCommand(terminal)));
      case "txn" -> withHelp(fromAnnotations(new TxnCommand(terminal)));
      case "shell" ->
          withHelp(fromAnnotations(new ShellCommand(terminal, CommandTree::forCommand)));
      case "lock" -> withHelp(fromAnnotations(new LockCommand(terminal)));
      case "elect" -> withHelp(fromAnnotations(new ElectCommand(terminal)));
      case "watch" -> withHelp(fromAnnotations(new WatchCommand(terminal)));
      case "export" -> withHelp(fromAnnotations(new ExportCommand(terminal)));
      case "import" -> withHelp(fromAnnotations(new ImportCommand(terminal)));
      case "recover" -> withHelp(fromAnnotations(new RecoverCommand(terminal)));
      case "restore" -> withHelp(fromAnnotations(new RestoreCommand(terminal)));
      case "undelete" -> withHelp(fromAnnotations(new UndeleteCommand(terminal)));
      case "step-down" -> withHelp(fromAnnotations(new StepDownCommand(terminal)));
      case "upgrade" -> withHelp(fromAnnotations(new UpgradeCommand(terminal)));
      case "demo" -> withHelp(fromAnnotations(new DemoCommand(terminal)));
      case "completion" -> withHelp(fromAnnotations(new CompletionCommand(terminal)));
      case "groups" -> withHelp(fromAnnotations(new GroupsCommand(terminal)));
      case "balancers" -> withHelp(fromAnnotations(new BalancersCommand(terminal)));
      case "nodes" -> withHelp(fromAnnotations(new NodesCommand(terminal)));
      case "top" -> withHelp(fromAnnotations(new TopCommand(terminal)));
      case "slow" -> withHelp(fromAnnotations(new SlowCommand(terminal)));
      case "placement" -> withHelp(fromAnnotations(new PlacementCommand(terminal)));
      case "quota" -> withHelp(fromAnnotations(new QuotasCommand(terminal)));
      case "limits" -> withHelp(fromAnnotations(new LimitsCommand(terminal)));
      case "members" -> withHelp(fromAnnotations(new MembersCommand(terminal)));
      case "access" -> withHelp(fromAnnotations(new AccessCommand(terminal)));
      case "cert" -> withHelp(fromAnnotations(new CertCommand(terminal)));
      case "backup" -> withHelp(BackupCommand.commandLine(terminal, FACTORY));
      case "chaos" -> withHelp(ChaosCommand.commandLine(terminal));
      case "get", "set", "delete", "cas", "incr" -> withHelp(fromMethod(KeyCommands.class, name));
      case "ttl", "expire" -> withHelp(fromMethod(ExpiryCommands.class, name));
      case "status", "health", "verify" -> withHelp(fromMethod(ClusterCommands.class, name));
      case "watch-cluster" -> withHelp(fromMethod(ClusterCommands.class, "watch"));
      case "bench" -> checkoutProgram(name, "Measures a running cluster.");
      case "simulate" ->
          checkoutProgram(name, "Tests whole clusters on simulated time, disks and network.");
      default -> throw new IllegalArgumentException(name);
    };
  }

  private static CommandLine fromAnnotations(Object command) {
    return new CommandLine(command, FACTORY);
  }

  private static CommandLine fromMethod(Class<?> commands, String name) {
    return fromAnnotations(CommandLine.getCommandMethods(commands, name).getFirst());
  }

  /**
   * Creates mixins, and the lists for repeatable arguments. Replaces picocli's default factory,
   * which first searches every jar for Groovy.
   */
  private static final CommandLine.IFactory FACTORY =
      new CommandLine.IFactory() {
        @Override
        public <K> K create(Class<K> type) throws ReflectiveOperationException {
          if (type == List.class) {
            return type.cast(new ArrayList<>());
          }
          Constructor<K> constructor = type.getDeclaredConstructor();
          constructor.setAccessible(true);
          return constructor.newInstance();
        }
      };

  /** Adds {@code --help} to a command and its subcommands. Only the root has {@code --version}. */
  private static CommandLine withHelp(CommandLine command) {
    UsageMessageSpec usage = command.getCommandSpec().usageMessage();
    if (usage.footer().length > 0 && usage.footerHeading().isEmpty()) {
      usage.footerHeading("%nExamples:%n");
    }
    command
        .getCommandSpec()
        .addOption(flag("-h", "--help", "Shows this help.").usageHelp(true).build());
    command.getSubcommands().values().forEach(CommandTree::withHelp);
    return command;
  }

  private static OptionSpec.Builder flag(String letter, String name, String description) {
    return OptionSpec.builder(letter, name).type(boolean.class).description(description);
  }

  /**
   * Returns a placeholder for a program that exists only in a source checkout, where it provides
   * the help entry. In an installation, it is hidden and reports that the program is missing.
   */
  private static CommandLine checkoutProgram(String name, String description) {
    Runnable missing =
        () -> {
          throw CommandFailure.failed(
              "flotilla %s needs a checkout of the sources; this installation has only what servers need."
                  .formatted(name),
              "");
        };
    CommandSpec spec = CommandSpec.wrapWithoutInspection(missing).name(name);
    spec.usageMessage().description(description).hidden(Boolean.getBoolean("flotilla.installed"));
    // Accept any arguments, because only the real program can parse them.
    spec.parser().unmatchedArgumentsAllowed(true).unmatchedOptionsArePositionalParams(true);
    return new CommandLine(spec);
  }

  /** Prints what picocli would, but escaped and without passwords, as it repeats arguments. */
  private static int reportUsage(Terminal terminal, ParameterException exception) {
    StringWriter text = new StringWriter();
    PrintWriter lines = new PrintWriter(text);
    lines.println(Urls.withoutPasswords(String.valueOf(exception.getMessage())));
    if (!UnmatchedArgumentException.printSuggestions(exception, lines)) {
      exception.getCommandLine().usage(lines, Ansi.OFF);
    }
    terminal.printErr(text.toString().stripTrailing());
    return ExitCode.USAGE;
  }

  private static int reportFailure(Terminal terminal, Exception exception, ParseResult parsed) {
    // An interrupted socket read looks like a broken connection, so check the interrupt flag too. A
    // command sets the interrupt notice to say what an interruption leaves incomplete.
    if (exception instanceof InterruptedException
        || (Thread.currentThread().isInterrupted() && !terminal.interruptNotice().isEmpty())) {
      terminal.printErr(("Interrupted. " + terminal.interruptNotice()).strip());
      return ExitCode.INTERRUPTED;
    }
    CommandFailure failure =
        switch (exception) {
          case CommandFailure known -> known;
          case TransferException transfer -> CommandFailure.of(transfer);
          case ServerException server -> CommandFailure.of(server);
          case UnknownOutcomeException _ ->
              new CommandFailure(ExitCode.NO_QUORUM, exception.getMessage() + ".", SEE_STATUS);
          case NotAppliedException refused when refused.reason() == Outcome.Reason.UNAVAILABLE ->
              new CommandFailure(ExitCode.NO_QUORUM, exception.getMessage() + ".", SEE_STATUS);
          case NotAppliedException _ -> CommandFailure.failed(exception.getMessage() + ".", "");
          case AccessDeniedException denied ->
              CommandFailure.failed(
                  "Permission denied: " + denied.getFile() + ".",
                  Failures.deniedFile(denied)
                          .flatMap(Failures::describeOwner)
                          .map(owner -> owner + ". ")
                          .orElse("")
                      + "Run as the owner of its folder, or give this user access to the folder.");
          default -> CommandFailure.failed(Failures.describe(exception), "");
        };
    if (wantsJson(parsed)) {
      terminal.printErr(
          Json.text(
              Json.object(
                  "error", failure.text(),
                  "advice", failure.advice(),
                  "exitCode", failure.exitCode())));
      return failure.exitCode();
    }
    terminal.printErr("error: " + failure.text());
    if (!failure.advice().isEmpty()) {
      terminal.printErr("       " + failure.advice());
    }
    if (failure != exception && Boolean.getBoolean("flotilla.trace")) {
      exception.printStackTrace(System.err);
    }
    return failure.exitCode();
  }

  private static boolean wantsJson(ParseResult parsed) {
    ParseResult deepest = parsed;
    while (deepest.hasSubcommand()) {
      deepest = deepest.subcommand();
    }
    OptionSpec output = deepest.commandSpec().findOption("-o");
    return output != null && output.getValue() == OutputOption.Format.json;
  }
}
