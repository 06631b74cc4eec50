package dev.flotilla.launcher.shell;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.TlsOptions;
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
  /**
   * The commands that cannot run in the shell, because they install signal handlers or need
   * different JVM options.
   */
  static final Set<String> OWN_PROCESS =
      Set.of(
          "up node balancer demo lock elect backup restore undelete recover bench simulate shell"
              .split(" "));

  /** The commands that cannot run in the shell with a particular option, mapped to that option. */
  private static final Map<String, String> OWN_PROCESS_WITH =
      Map.of("logs", "--follow", "import", "--etcd");

  static final Set<String> TRANSACTION_WORDS = Set.of("begin", "commit", "abort");

  private static final int MAX_CONTINUED_LINES = 1_000;

  /** The maximum size of a command, which is enough for the largest value with its quoting. */
  static final int MAX_LINE_BYTES = 8 << 20;

  private final ShellCommand.Commands commands;
  private final Terminal terminal;
  private final Map<String, String> defaults;
  private volatile boolean ended;

  /** The lines read so far of a command that is continued with a backslash. */
  private final StringBuilder begun = new StringBuilder();

  private int begunLines;

  /** The open transaction, or null outside {@code begin} and {@code commit}. */
  private volatile @Nullable ShellTransaction transaction;

  /**
   * Creates a session.
   *
   * @param defaults the default option values for all commands, by option name
   */
  ShellSession(ShellCommand.Commands commands, Terminal terminal, Map<String, String> defaults) {
    this.commands = commands;
    this.terminal = terminal;
    this.defaults = Map.copyOf(defaults);
  }

  /** Returns whether the session has ended, normally through {@code exit}. */
  boolean hasEnded() {
    return ended;
  }

  /**
   * Returns the root command's specification with only the named subcommand, or with all
   * subcommands if the name is unknown.
   */
  CommandSpec tree(String name) {
    return commands.of(terminal, name).getCommandSpec();
  }

  /**
   * Returns whether the last line ended with a backslash, so that the command continues on the next
   * line.
   */
  boolean isContinued() {
    return begunLines > 0;
  }

  boolean isInTransaction() {
    return transaction != null;
  }

  /**
   * Ends the session after the last line, reporting an uncommitted transaction as an error.
   *
   * @return the exit code
   */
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
  String takeBegun() {
    String lines = begun.toString();
    begun.setLength(0);
    begunLines = 0;
    return lines;
  }

  /**
   * Runs a line and prints its result or its error, unless the line is continued.
   *
   * @return the exit code
   */
  int run(String line) {
    begun.append(isContinued() ? "\n" : "").append(line);
    if (++begunLines > MAX_CONTINUED_LINES || begun.length() > MAX_LINE_BYTES) {
      ended = true; // The command's remaining lines must not run as separate commands.
      var _ = takeBegun();
      return report(
          terminal, CommandFailure.usage("A command has more than 1,000 lines or 8 MiB.", ""));
    }
    return ShellWords.isContinued(begun.toString()) ? ExitCode.DONE : runBegun();
  }

  /**
   * Runs the buffered lines as one command and returns the exit code. Reports an error if the
   * command is incomplete, as can happen at the end of the input.
   */
  int runBegun() {
    try {
      String line = takeBegun();
      ShellTransaction open = transaction;
      if (open != null && line.stripLeading().startsWith("{")) {
        open.add(line.replace("\\\n", ""));
        return ExitCode.DONE;
      }
      List<String> words =
          new ArrayList<>(ShellWords.split(line, text -> terminal.problem("warning: " + text)));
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
        words.replaceAll(word -> TRANSACTION_WORDS.contains(word) ? "txn" : word);
        words.add("--help");
        return execute(terminal, words);
      }
      return open == null ? runAlone(words) : runInTransaction(open, words);
    } catch (CommandFailure failure) {
      ShellTransaction open = transaction;
      if (open != null) {
        open.spoil();
      }
      return report(terminal, failure);
    }
  }

  private int runAlone(List<String> words) {
    if (!TRANSACTION_WORDS.contains(words.getFirst())) {
      return execute(terminal, words);
    }
    if (!words.getFirst().equals("begin")) {
      throw CommandFailure.usage("No transaction is open.", "One starts with begin.");
    }
    // Open the transaction even if the begin line is invalid, or the following lines would run
    // outside a transaction.
    transaction = new ShellTransaction();
    if (words.size() > 1) {
      throw CommandFailure.usage("begin takes nothing; options belong to commit.", "Type abort.");
    }
    return ExitCode.DONE;
  }

  private int runInTransaction(ShellTransaction open, List<String> words) {
    String name = words.getFirst();
    if (name.equals("commit")) {
      transaction = null;
      return commit(open.input(), words.subList(1, words.size()));
    }
    if (name.equals("abort")) {
      transaction = null;
    } else if (ShellTransaction.COMMANDS.contains(name)) {
      try {
        open.add(commands.of(terminal, name).parseArgs(words.toArray(String[]::new)).subcommand());
      } catch (ParameterException wrong) {
        throw misuse(wrong);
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
    InputStream before = System.in;
    System.setIn(operations);
    try {
      return execute(terminal, words);
    } finally {
      System.setIn(before);
    }
  }

  /** Runs a command that prints to the given terminal. */
  int execute(Terminal to, List<String> words) {
    CommandLine root = commands.of(to, words.getFirst());
    root.setSubcommandsCaseInsensitive(true);
    root.setDefaultValueProvider(this::defaultOf);
    root.setParameterExceptionHandler((wrong, _) -> report(to, misuse(wrong)));
    root.setExecutionStrategy(parsed -> {
      String refused = needsOwnProcess(parsed);
      return refused == null
          ? new CommandLine.RunLast().execute(parsed)
          : report(
              to,
              CommandFailure.usage(
                  "flotilla " + refused + " needs a process of its own.",
                  "Run it outside the shell."));
    });
    try {
      return root.execute(words.toArray(String[]::new));
    } finally {
      to.whenInterrupted("");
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

  private static @Nullable String needsOwnProcess(ParseResult parsed) {
    if (!parsed.hasSubcommand()
        || parsed.asCommandLineList().stream().anyMatch(CommandLine::isUsageHelpRequested)) {
      return null;
    }
    String name = parsed.subcommand().commandSpec().name();
    String option = OWN_PROCESS_WITH.get(name);
    if (option != null && parsed.subcommand().hasMatchedOption(option)) {
      return name + " " + option;
    }
    return OWN_PROCESS.contains(name) ? name : null;
  }

  private static CommandFailure misuse(ParameterException wrong) {
    CommandSpec command = wrong.getCommandLine().getCommandSpec();
    List<String> surplus =
        wrong instanceof CommandLine.UnmatchedArgumentException unknown
            ? unknown.getUnmatched()
            : List.of();
    if (command.parent() == null && !surplus.isEmpty()) {
      return CommandFailure.usage(
          "There is no command " + surplus.getFirst() + ".",
          surplus.getFirst().contains("\u00a0")
              ? "The line has a no-break space; use a plain one."
              : RedisHints.forCommand(surplus.getFirst()).orElse("See: help"));
    }
    Optional<String> hint =
        command.name().equals("set") && !surplus.isEmpty()
            ? RedisHints.forSet(surplus)
            : Optional.empty();
    return CommandFailure.usage(
        String.valueOf(wrong.getMessage()),
        hint.orElse("See: " + command.qualifiedName().replaceFirst("flotilla", "help")));
  }

  /** Stops the threads that watch a command's certificate files. */
  private static void release(CommandSpec spec) {
    if (spec.userObject() instanceof TlsOptions tls) {
      tls.release();
    }
    spec.mixins().values().forEach(ShellSession::release);
    spec.subcommands().values().forEach(below -> release(below.getCommandSpec()));
  }

  private static int report(Terminal to, CommandFailure failure) {
    to.problem("error: " + failure.text());
    if (!failure.advice().isEmpty()) {
      to.problem("       " + failure.advice());
    }
    return failure.exitCode();
  }
}
