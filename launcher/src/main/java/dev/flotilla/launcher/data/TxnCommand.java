package dev.flotilla.launcher.data;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Implements {@code flotilla txn}, which runs JSON operations as one atomic transaction. */
@Command(
    name = "txn",
    description = {
      "Runs operations on any keys as one transaction: all take effect, or none.",
      "",
      "A line is an operation of POST /v1/kv:txn, as for flotilla batch --json. A transaction also has",
      "the op check, and the fields if_change_revision and keep_ttl. Blank lines and those that begin",
      "with # are skipped. Up to 1000 operations run in order, and each sees the writes before it.",
      "The route's whole body, {\"ops\":[...]}, is also accepted.",
      "",
      "It prints the result of each line. Exit code 4 if a condition or a bound does not hold; the",
      "message names the line. In flotilla shell, a transaction is written between begin and commit."
    },
    footer = {
      "  flotilla txn transfer.jsonl",
      "  flotilla txn -o json reads.jsonl > snapshot.jsonl",
      "  echo '{\"op\":\"check\",\"key\":\"lock\",\"if_absent\":true}' | flotilla txn"
    })
public final class TxnCommand implements Callable<Integer> {
  private static final int MAX_OPERATIONS = TxnLimits.MAX_PUBLIC_OPS;

  @Mixin private ClientOptions options = new ClientOptions();

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description = "The input file. Reads standard input if omitted or -.")
  private @Nullable Path file;

  @Option(
      names = "--id",
      paramLabel = "TEXT",
      description =
          "A random idempotency key, such as a UUID. A transaction with the same id and lines takes effect once, however often you send it within a week.")
  private @Nullable String id;

  private final Terminal terminal;
  private final Supplier<InputStream> standardInput;

  public TxnCommand(Terminal terminal) {
    this(terminal, ValueInput::standardInput);
  }

  TxnCommand(Terminal terminal, Supplier<InputStream> standardInput) {
    this.terminal = terminal;
    this.standardInput = standardInput;
  }

  @Override
  public Integer call() {
    if (id != null && !id.matches("\\p{Graph}{1,256}")) {
      throw CommandFailure.usage(
          "--id takes 1 to 256 printable ASCII characters without blanks.", "Nothing was sent.");
    }
    HttpApi api = options.client();
    List<BatchLine> lines;
    try (InputStream in = ValueInput.open(file, standardInput)) {
      lines = read(new OperationReader(in, BatchLine.Syntax.TRANSACTION));
    } catch (IOException e) {
      throw CommandFailure.failed(
          "The input cannot be read: " + e.getMessage() + ".", "Nothing was sent.", e);
    }
    terminal.setInterruptNotice("Either all of the transaction takes effect, or none of it.");
    HttpApi.Response response =
        api.transaction(
            lines.stream()
                .map(BatchLine::json)
                .collect(Collectors.joining(",", "{\"ops\":[", "]}")),
            id);
    ObjectNode document = response.document();
    int failedIndex = document.path("op").asInt(-1);
    if (failedIndex >= 0 && failedIndex < lines.size()) {
      throw failure(lines.get(failedIndex), response.status(), document);
    }
    var _ = response.orFail("");
    JsonNode results = document.path("results");
    if (results.size() != lines.size() || !results.valueStream().allMatch(JsonNode::isObject)) {
      throw CommandFailure.failed(
          "The answer lacks results; whether the transaction took effect is unknown.",
          "Read one of its keys to find out.");
    }
    for (int i = 0; i < lines.size(); i++) {
      report(lines.get(i), (ObjectNode) results.get(i));
    }
    return ExitCode.DONE;
  }

  private static List<BatchLine> read(OperationReader input) throws IOException {
    List<BatchLine> lines = new ArrayList<>();
    long bytes = 0;
    for (Optional<BatchLine> next = input.next(); next.isPresent(); next = input.next()) {
      BatchLine line = next.get();
      bytes += line.json().getBytes(StandardCharsets.UTF_8).length + 1;
      if (!line.canBeSent()) {
        throw invalidInput(line, line.problem());
      }
      if (lines.size() == MAX_OPERATIONS) {
        throw invalidInput(line, "A transaction has " + MAX_OPERATIONS + " operations at most.");
      }
      if (bytes > BatchLine.MAX_BYTES) {
        throw invalidInput(
            line, "A transaction has 4.5 MiB of keys and values at most, in 8 MiB of JSON.");
      }
      lines.add(line);
    }
    return lines;
  }

  private static CommandFailure invalidInput(BatchLine line, String problem) {
    return CommandFailure.failed(line.messagePrefix() + ": " + problem, "Nothing was sent.");
  }

  /** Converts an operation's error, replacing its 0-based index with the input line number. */
  private static CommandFailure failure(BatchLine line, int status, ObjectNode problem) {
    return new CommandFailure(
        status == 412 ? ExitCode.COMPARE_FAILED : ExitCode.FAILED,
        HttpApi.problemText(problem, status).replaceFirst("^operation \\d+", line.messagePrefix()),
        "No other line had an effect either.");
  }

  private void report(BatchLine line, ObjectNode result) {
    if (options.json()) {
      terminal.line(line.document(result));
    } else {
      terminal.line(line.location() + ": " + line.describe(result, /* withChangeRevision= */ true));
    }
  }
}
