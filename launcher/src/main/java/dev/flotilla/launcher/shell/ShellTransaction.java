package dev.flotilla.launcher.shell;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.json.Json;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;
import tools.jackson.databind.node.ObjectNode;

/**
 * Collects the commands between {@code begin} and {@code commit} in {@code flotilla shell}, and
 * converts them to the JSON input of {@code flotilla txn}.
 */
final class ShellTransaction {
  private static final int MAX_OPERATIONS = TxnLimits.MAX_PUBLIC_OPS;

  /** The commands that are allowed in a transaction, mapped to their JSON operation names. */
  private static final Map<String, String> OPERATIONS =
      Map.of("get", "get", "set", "put", "delete", "delete", "incr", "add", "expire", "touch");

  static final Set<String> COMMANDS = OPERATIONS.keySet();

  private final List<String> operations = new ArrayList<>();
  private long chars;
  private boolean rollbackOnly;

  /** Adds an operation in JSON, which is validated only at commit. */
  void add(String json) {
    if (operations.size() == MAX_OPERATIONS
        || chars + json.length() > ShellSession.MAX_LINE_BYTES) {
      throw CommandFailure.usage("A transaction has at most 1,000 operations and 4.5 MiB.", "");
    }
    chars += json.length();
    operations.add(json);
  }

  /** Adds a parsed command, which must be one of {@link #COMMANDS}. */
  void add(ParseResult command) {
    String name = command.commandSpec().name();
    String key = command.matchedPositionalValue(0, "");
    ObjectNode operation =
        Json.MAPPER.createObjectNode().put("op", OPERATIONS.get(name)).put("key", key);
    if (key.isEmpty()) {
      throw CommandFailure.usage("The key is empty or missing.", "");
    }
    switch (name) {
      case "set" -> operation.put("value", value(command.matchedPositionalValue(1, "")));
      case "incr" -> operation.put("delta", command.<Long>matchedPositionalValue(1, 1L));
      case "expire" -> {
        String time = command.matchedPositionalValue(1, "");
        operation.put("ttl", time.matches("[0-9]+") ? time + "s" : time);
      }
      default -> {}
    }
    command.matchedOptions().forEach(option -> addOption(operation, option));
    add(operation.toString());
  }

  private static String value(String argument) {
    if (argument.equals("-")) {
      throw CommandFailure.usage(
          "No command of the shell can read standard input.", "For the value -, write JSON.");
    }
    return argument;
  }

  private static void addOption(ObjectNode operation, OptionSpec option) {
    String text = String.valueOf(option.<Object>getValue());
    switch (option.longestName()) {
      case "--ttl" -> operation.put("ttl", text);
      case "--if-absent" -> operation.put("if_absent", Boolean.parseBoolean(text));
      case "--if-revision" -> operation.put("if_revision", revision(text));
      case "--min" -> operation.put("min", Long.parseLong(text));
      case "--max" -> operation.put("max", Long.parseLong(text));
      default ->
          throw CommandFailure.usage(
              "An operation of a transaction does not take " + option.longestName() + ".",
              "Options such as --cluster and --output belong to commit.");
    }
  }

  private static long revision(String text) {
    try {
      return Long.parseLong(text.replace("\"", ""));
    } catch (NumberFormatException _) {
      throw CommandFailure.usage("--if-revision takes a whole number.", "");
    }
  }

  /** Makes the commit fail, because the other lines must not take effect without a rejected one. */
  void setRollbackOnly() {
    rollbackOnly = true;
  }

  /** Returns the operations as input for {@code flotilla txn}. Fails if a line was rejected. */
  InputStream input() {
    if (rollbackOnly) {
      throw CommandFailure.usage(
          "A line of the transaction was refused, so nothing was sent.", "Start again with begin.");
    }
    return new ByteArrayInputStream(String.join("\n", operations).getBytes(StandardCharsets.UTF_8));
  }
}
