package dev.flotilla.launcher.data;

import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ObjectNode;

/**
 * Implements {@code flotilla batch}, which reads operations from a file or standard input, sends
 * them in non-atomic batches, and prints each result.
 */
@Command(
    name = "batch",
    description = {
      "Runs many operations, one per line, and prints the result of each.",
      "",
      "  SET key value       the value is the rest of the line",
      "  GET key",
      "  DELETE key          or DEL key",
      "",
      "With --json a line is an operation of POST /v1/kv:batch: an object of op (put, get, delete, add,",
      "touch), key, value, ttl, delta, min, max, if_revision, if_absent, if_present, return_value.",
      "key_base64 and value_base64 take any bytes. The route's whole body, {\"ops\":[...]}, is also",
      "accepted.",
      "Blank lines and those that begin with # are skipped. A line that redis-cli would read differently,",
      "for its quotes or for options such as EX 60, fails; write it with --json.",
      "",
      "Lines are sent in batches of up to 1000. Operations on one key run in order, others",
      "concurrently. A batch is not a transaction: each line succeeds or fails independently.",
      "For atomicity, see flotilla txn.",
      "A missing key is not a failure. Exit code 1 if a line failed. If a response is lost,",
      "the rest is not sent, and nothing is sent twice."
    },
    footer = {
      "  flotilla batch changes.txt",
      "  printf 'SET a 1\\nGET a\\n' | flotilla batch",
      "  flotilla batch --json -o json operations.jsonl > results.jsonl",
      "  echo '{\"op\":\"put\",\"key\":\"s\",\"value\":\"1\",\"ttl\":\"30s\"}' | flotilla batch --json"
    })
public final class BatchCommand implements Callable<Integer> {
  private static final int MAX_LISTED_FAILURES = 10;

  @Mixin private ClientOptions options = new ClientOptions();

  @Option(names = "--json", description = "The lines are JSON objects.")
  private boolean json;

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description = "The input file. Reads standard input if omitted or -.")
  private @Nullable Path file;

  private final Terminal terminal;
  private final Supplier<InputStream> standardInput;
  private final List<String> firstFailed = new ArrayList<>();
  private long lineCount;
  private long failureCount;

  public BatchCommand(Terminal terminal) {
    this(terminal, ValueInput::standardInput);
  }

  BatchCommand(Terminal terminal, Supplier<InputStream> standardInput) {
    this.terminal = terminal;
    this.standardInput = standardInput;
  }

  @Override
  public Integer call() throws IOException {
    BatchRunner runner = new BatchRunner(options.client()::batch, this::report);
    try (InputStream in = ValueInput.open(file, standardInput)) {
      terminal.setInterruptNotice("Lines without a result may have taken effect too.");
      send(in, runner);
    }
    if (failureCount > 0) {
      throw CommandFailure.failed(
          "%d of %d %s failed: %s%s."
              .formatted(
                  failureCount,
                  lineCount,
                  lineCount == 1 ? "line" : "lines",
                  String.join(", ", firstFailed),
                  failureCount > firstFailed.size() ? " and others" : ""),
          "The output has the result of each line.");
    }
    return ExitCode.DONE;
  }

  private void send(InputStream in, BatchRunner runner) {
    long lastLineNumber = 0;
    try {
      OperationReader input =
          new OperationReader(in, json ? BatchLine.Syntax.JSON : BatchLine.Syntax.TEXT);
      for (Optional<BatchLine> next = input.next(); next.isPresent(); next = input.next()) {
        BatchLine line = next.get();
        runner.add(line);
        lastLineNumber = line.number();
      }
    } catch (IOException e) {
      runner.flush();
      throw CommandFailure.failed(
          lastLineNumber == 0
              ? "The input cannot be read: " + e.getMessage() + "."
              : "Reading failed after line %d: %s. All lines before were sent."
                  .formatted(lastLineNumber, e.getMessage()),
          "",
          e);
    }
    runner.flush();
  }

  private void report(BatchLine line, ObjectNode result) {
    lineCount++;
    int status = result.path("status").asInt(0);
    // An absent key is a normal result of a read, a delete or a touch (a TTL update).
    boolean isAbsent = status == 404 && !line.verb().equals("put");
    boolean isFailure = status / 100 != 2 && !isAbsent;
    if (isFailure && ++failureCount <= MAX_LISTED_FAILURES) {
      firstFailed.add(line.location());
    }
    if (options.json()) {
      terminal.line(line.document(result));
    } else if (isFailure) {
      String problem = HttpApi.problemText(result, 0);
      terminal.line(line.location() + ": " + terminal.red("failed: ") + problem);
    } else {
      terminal.line(
          line.location() + ": " + line.describe(result, /* withChangeRevision= */ false));
    }
  }
}
