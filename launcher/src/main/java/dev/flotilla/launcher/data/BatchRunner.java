package dev.flotilla.launcher.data;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.json.Json;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ObjectNode;

/**
 * Sends the operations of {@code flotilla batch} in batches, and reports their results in input
 * order. The operations of a batch run in parallel, so a write never shares a batch with another
 * operation on its key.
 *
 * <p>A batch that is rejected because of one invalid operation has no effect, so it is bisected and
 * resent. Nothing else is sent twice.
 */
final class BatchRunner {
  /** The balancer's limit on the operations in one request from a user. */
  private static final int MAX_OPERATIONS = TxnLimits.MAX_PUBLIC_OPS;

  /** The maximum size of a batch, which bounds memory use. A larger operation is sent alone. */
  private static final int MAX_CHARS = 4 << 20;

  interface Sender {
    /** Sends a batch and passes on each result. Returns the error if all of it was rejected. */
    Optional<ObjectNode> send(String document, Consumer<ObjectNode> results);
  }

  private final Sender sender;
  private final BiConsumer<BatchLine, ObjectNode> report;
  private final List<BatchLine> pending = new ArrayList<>();
  private final Set<String> readKeys = new HashSet<>();
  private final Set<String> writtenKeys = new HashSet<>();
  private long pendingChars;

  BatchRunner(Sender sender, BiConsumer<BatchLine, ObjectNode> report) {
    this.sender = sender;
    this.report = report;
  }

  /** Adds a line. First sends the pending lines if they fill a batch or conflict with it. */
  void add(BatchLine line) {
    boolean conflicts =
        writtenKeys.contains(line.key()) || (line.isWrite() && readKeys.contains(line.key()));
    boolean isFull = pendingChars > 0 && pendingChars + line.json().length() > MAX_CHARS;
    if (pending.size() == MAX_OPERATIONS || (line.canBeSent() && (conflicts || isFull))) {
      flush();
    }
    if (line.canBeSent()) {
      (line.isWrite() ? writtenKeys : readKeys).add(line.key());
      pendingChars += line.json().length();
    }
    pending.add(line);
  }

  void flush() {
    List<BatchLine> lines = List.copyOf(pending);
    pending.clear();
    readKeys.clear();
    writtenKeys.clear();
    pendingChars = 0;
    send(lines);
  }

  private void send(List<BatchLine> lines) {
    List<BatchLine> batch = lines.stream().filter(BatchLine::canBeSent).toList();
    ResultReporter results = new ResultReporter(lines);
    if (!batch.isEmpty()) {
      Optional<ObjectNode> rejection = sendBatch(batch, results);
      if (rejection.isPresent() && batch.size() > 1) {
        int half = lines.indexOf(batch.get(batch.size() / 2));
        send(lines.subList(0, half));
        send(lines.subList(half, lines.size()));
        return;
      }
      rejection.map(BatchRunner::withoutIndex).ifPresent(results::reportNext);
    }
    results.reportInvalidLines();
  }

  /** Removes the index from the error of an operation that was sent alone, as it is always 0. */
  private static ObjectNode withoutIndex(ObjectNode rejection) {
    String detail = rejection.path("detail").asString("");
    return detail.isEmpty()
        ? rejection
        : rejection.put("detail", detail.replaceFirst(", in operation 0$", ""));
  }

  private Optional<ObjectNode> sendBatch(List<BatchLine> batch, ResultReporter results) {
    String document =
        batch.stream().map(BatchLine::json).collect(Collectors.joining(",", "{\"ops\":[", "]}"));
    try {
      Optional<ObjectNode> rejection = sender.send(document, results::reportNext);
      if (rejection.isEmpty() && results.count < batch.size()) {
        throw CommandFailure.failed(
            "The balancer did not answer it; whether it took effect is unknown.",
            "Read the keys to find out.");
      }
      return rejection;
    } catch (CommandFailure e) {
      String first = batch.get(Math.min(results.count, batch.size() - 1)).location();
      String last = batch.getLast().location();
      throw new CommandFailure(
          e.exitCode(),
          "%s: %s Nothing after line %s was sent."
              .formatted(
                  first.equals(last) ? "Line " + first : "Lines " + first + " to " + last,
                  e.text(),
                  last),
          e.advice(),
          e);
    }
  }

  /** Reports results in line order, including those of lines that were not sent. */
  private final class ResultReporter {
    private final List<BatchLine> lines;
    private int next;
    private int count;

    ResultReporter(List<BatchLine> lines) {
      this.lines = lines;
    }

    void reportNext(ObjectNode result) {
      reportInvalidLines();
      if (next < lines.size()) {
        report.accept(lines.get(next++), result);
        count++;
      }
    }

    void reportInvalidLines() {
      while (next < lines.size() && !lines.get(next).canBeSent()) {
        BatchLine line = lines.get(next++);
        report.accept(
            line,
            Json.MAPPER
                .createObjectNode()
                .put("status", 400)
                .put("outcome", "not_applied")
                .put("code", "BAD_LINE")
                .put("detail", line.problem()));
      }
    }
  }
}
