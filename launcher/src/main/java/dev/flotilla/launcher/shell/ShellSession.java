package dev.flotilla.launcher.shell;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.TlsOptions;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * The interpreter of {@code flotilla shell}. Runs input lines as commands, one at a time, and
 * tracks line continuations and the open transaction.
 */
final class ShellSession {
  /** These cannot run in the shell, as they install signal handlers or need other JVM options. */
  static final Set<String> STANDALONE_COMMANDS =
      Set.of(
          "up node balancer demo lock elect backup restore undelete recover bench simulate shell"
              .split(" "));

  /** The commands that cannot run in the shell with a particular option, mapped to that option. */
  private static final Map<String, String> STANDALONE_OPTIONS =
      Map.of("logs", "--follow", "import", "--etcd");

  static final Set<String> TRANSACTION_KEYWORDS = Set.of("begin", "commit", "abort");

  private static final int MAX_CONTINUED_LINES = 1_000;

  /** The maximum size of a command, which is enough for the largest value with its quoting. */
  static final int MAX_LINE_BYTES = 8 << 20;

  private final ShellCommand.CommandFactory commands;
  private final Terminal terminal;
  private final Map<String, String> defaults;
  private volatile boolean ended;

  /** The lines read so far of a command that is continued with a backslash. */
  private final StringBuilder pending = new StringBuilder();

  private int pendingLines;

  /** The open transaction, or null outside {@code begin} and {@code commit}. */
  private volatile @Nullable ShellTransaction transaction;

  /** Creates a session with default option values for all commands, by option name. */
  ShellSession(
      ShellCommand.CommandFactory commands, Terminal terminal, Map<String, String> defaults) {
    this.commands = commands;
    this.terminal = terminal;
    this.defaults = Map.copyOf(defaults);
  }

  /** Returns whether the session has ended, normally through {@code exit}. */
  boolean hasEnded() {
    return ended;
  }

  /** Returns the root command with only the named subcommand, or all if the name is unknown. */
  CommandSpec commandSpec(String name) {
    return commands.of(terminal, name).getCommandSpec();
  }

  /** Returns whether the last line ended with a backslash, so that the command continues. */
  boolean isContinued() {
    return pendingLines > 0;
  }

  boolean isInTransaction() {
    return transaction != null;
  }

  /** Ends the session and returns the exit code. An uncommitted transaction is an error. */
  int finish() {
    if (transaction == null) {
      return ExitCode.DONE;
    }
    transaction = null;
    return report(
        terminal,
        CommandFailure.usage("The transaction has no commit.", "Nothing of it was sent."));
  }

  /** Returns and clears the buffered lines of the current command. */
  String takePending() {
    String lines = pending.toString();
    pending.setLength(0);
    pendingLines = 0;
    return lines;
  }

  /** Runs a line unless it is continued, prints its result, and returns the exit code. */
  int run(String line) {
    pending.append(isContinued() ? "\n" : "").append(line);
    if (++pendingLines > MAX_CONTINUED_LINES || pending.length() > MAX_LINE_BYTES) {
      ended = true; // The command's remaining lines must not run as separate commands.
      var _ = takePending();
      return report(
          terminal, CommandFailure.usage("A command has more than 1,000 lines or 8 MiB.", ""));
    }
    return ShellTokenizer.isContinued(pending.toString()) ? ExitCode.DONE : runPending();
  }

  /**
   * Runs the buffered lines as one command and returns the exit code. Reports an error if the
   * command is incomplete, as can happen at the end of the input.
   */
  int runPending() {
    try {
      String line = takePending();
      ShellTransaction txn = transaction;
      if (txn != null && line.stripLeading().startsWith("{")) {
        txn.add(line.replace("\\\n", ""));
        return ExitCode.DONE;
      }
      List<String> words = new ArrayList<>(ShellTokenizer.split(line));
      if (!words.isEmpty() && words.getFirst().matches("(\\./)?flotilla")) {
        words.removeFirst(); // The line was probably pasted from the manual or from a message.
      }
      if (words.isEmpty()) {
        return ExitCode.DONE;
      }
      String name = words.getFirst().toLowerCase(Locale.ROOT);
      if (!name.startsWith("-")) {
        words.set(0, name.equals("del") ? "delete" : name);
      }
      if (words.equals(List.of("exit")) || words.equals(List.of("quit"))) {
        ended = true;
        return ExitCode.DONE;
      }
      if (words.getFirst().equals("help")) {
        words.removeFirst();
        words.replaceAll(word -> TRANSACTION_KEYWORDS.contains(word) ? "txn" : word);
        words.add("--help");
        return execute(terminal, words);
      }
      return txn == null ? runOutsideTransaction(words) : runInTransaction(txn, words);
    } catch (CommandFailure failure) {
      ShellTransaction txn = transaction;
      if (txn != null) {
        txn.setRollbackOnly();
      }
      return report(terminal, failure);
    }
  }

  private int runOutsideTransaction(List<String> words) {
    if (!TRANSACTION_KEYWORDS.contains(words.getFirst())) {
      return execute(terminal, words);
    }
    if (!words.getFirst().equals("begin")) {
      throw CommandFailure.usage("No transaction is open.", "One starts with begin.");
    }
    // Open the transaction even if this line is invalid, or the next ones would run outside it.
    transaction = new ShellTransaction();
    if (words.size() > 1) {
      throw CommandFailure.usage("begin takes nothing; options belong to commit.", "Type abort.");
    }
    return ExitCode.DONE;
  }

  private int runInTransaction(ShellTransaction txn, List<String> words) {
    String name = words.getFirst();
    if (name.equals("commit")) {
      transaction = null;
      return commit(txn.input(), words.subList(1, words.size()));
    }
    if (name.equals("abort")) {
      transaction = null;
    } else if (ShellTransaction.COMMANDS.contains(name)) {
      try {
        txn.add(commands.of(terminal, name).parseArgs(words.toArray(String[]::new)).subcommand());
      } catch (ParameterException error) {
        throw usageFailure(error);
      }
    } else {
      throw CommandFailure.usage(
          "A transaction is open, and " + name + " cannot be a part of it.",
          "It takes get, set, delete, incr, expire and lines of JSON. It ends with commit or abort.");
    }
    return ExitCode.DONE;
  }

  private int commit(InputStream operations, List<String> options) {
    List<String> words = new ArrayList<>(List.of("txn", "-"));
    words.addAll(options);
    InputStream originalStdin = System.in;
    System.setIn(operations);
    try {
      return execute(terminal, words);
    } finally {
      System.setIn(originalStdin);
    }
  }

  /** Runs a command that prints to the given terminal. */
  int execute(Terminal output, List<String> words) {
    CommandLine root = commands.of(output, words.getFirst());
    root.setSubcommandsCaseInsensitive(true);
    root.setDefaultValueProvider(this::defaultOf);
    root.setParameterExceptionHandler((error, _) -> report(output, usageFailure(error)));
    root.setExecutionStrategy(parsed -> {
      String standalone = findStandaloneCommand(parsed);
      return standalone == null
          ? new CommandLine.RunLast().execute(parsed)
          : report(
              output,
              CommandFailure.usage(
                  "flotilla " + standalone + " needs a process of its own.",
                  "Run it outside the shell."));
    });
    try {
      return root.execute(words.toArray(String[]::new));
    } finally {
      // Clear the message that the command wanted printed on Ctrl-C.
      output.setInterruptNotice("");
      StopSignals.uninstall();
      release(root.getCommandSpec());
    }
  }

  private @Nullable String defaultOf(ArgSpec argument) {
    if (argument instanceof OptionSpec option) {
      for (String name : option.names()) {
        if (defaults.containsKey(name)) {
          return defaults.get(name);
        }
      }
    }
    return null;
  }

  private static @Nullable String findStandaloneCommand(ParseResult parsed) {
    if (!parsed.hasSubcommand()
        || parsed.asCommandLineList().stream().anyMatch(CommandLine::isUsageHelpRequested)) {
      return null;
    }
    String name = parsed.subcommand().commandSpec().name();
    String option = STANDALONE_OPTIONS.get(name);
    if (option != null && parsed.subcommand().hasMatchedOption(option)) {
      return name + " " + option;
    }
    return STANDALONE_COMMANDS.contains(name) ? name : null;
  }

  /** Converts a parse error, and suggests the shell's equivalent of a line for redis-cli. */
  private static CommandFailure usageFailure(ParameterException error) {
    CommandSpec command = error.getCommandLine().getCommandSpec();
    List<String> unmatched =
        error instanceof CommandLine.UnmatchedArgumentException unknown
            ? unknown.getUnmatched()
            : List.of();
    if (command.parent() == null && !unmatched.isEmpty()) {
      return CommandFailure.usage(
          "There is no command " + unmatched.getFirst() + ".",
          unmatched.getFirst().contains("\u00a0")
              ? "The line has a no-break space; use a plain one."
              : RedisHints.forCommand(unmatched.getFirst()).orElse("See: help"));
    }
    Optional<String> hint =
        command.name().equals("set") && !unmatched.isEmpty()
            ? RedisHints.forSet(unmatched)
            : Optional.empty();
    return CommandFailure.usage(
        String.valueOf(error.getMessage()),
        hint.orElse("See: " + command.qualifiedName().replaceFirst("flotilla", "help")));
  }

  /** Stops the threads that a command's TLS options have started to watch certificate files. */
  private static void release(CommandSpec spec) {
    if (spec.userObject() instanceof TlsOptions tls) {
      tls.release();
    }
    spec.mixins().values().forEach(ShellSession::release);
    spec.subcommands().values().forEach(subcommand -> release(subcommand.getCommandSpec()));
  }

  private static int report(Terminal output, CommandFailure failure) {
    output.printErr("error: " + failure.text());
    if (!failure.advice().isEmpty()) {
      output.printErr("       " + failure.advice());
    }
    return failure.exitCode();
  }
}
