package dev.flotilla.launcher.data;

import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.WriteResult;
import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.server.json.Json;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.JsonNode;

/**
 * Imports keys in batches. The writes of a batch run concurrently, so a repeated key starts a new
 * batch to make its last line win.
 */
final class FileImport {
  private static final int MAX_KEYS = 1_000;

  /** Limits memory. A larger value is sent alone. */
  private static final long MAX_BYTES = 8 << 20;

  private final Function<List<Request<WriteResult>>, List<Outcome<WriteResult>>> executeAll;
  private final boolean keepsExisting;
  private final List<Request<WriteResult>> batch = new ArrayList<>();
  private final List<Integer> lines = new ArrayList<>();
  private final Set<ByteBuffer> keys = new HashSet<>();
  private long bytes;
  private long written;
  private long kept;
  private long expired;

  /**
   * @param keepsExisting whether keys that exist are left as they are
   */
  FileImport(
      Function<List<Request<WriteResult>>, List<Outcome<WriteResult>>> executeAll,
      boolean keepsExisting) {
    this.executeAll = executeAll;
    this.keepsExisting = keepsExisting;
  }

  /** Numbers of keys written, skipped because they exist, and skipped because they expired. */
  record Counts(long written, long kept, long expired) {}

  /**
   * Reads to the end of the input.
   *
   * @throws CommandFailure when a line is invalid or cannot be written. All earlier batches are
   *     written; the failed batch may be partly written
   */
  Counts read(InputStream in) {
    int line = 1;
    try (JsonParser parser = Json.MAPPER.createParser(in)) {
      while (parser.nextToken() != null) {
        line = parser.currentTokenLocation().getLineNr();
        add(line, parser.readValueAsTree());
      }
    } catch (JacksonException e) {
      throw unreadable(
          Math.max(line, e.getLocation() == null ? 0 : e.getLocation().getLineNr()),
          "is not JSON, or was cut off",
          e);
    } catch (IllegalArgumentException e) {
      throw unreadable(line, "is not an exported key: " + e.getMessage(), e);
    }
    flush();
    return new Counts(written, kept, expired);
  }

  private CommandFailure unreadable(int line, String problem, Exception cause) {
    flush();
    return CommandFailure.failed(
        "Line %d %s.".formatted(line, OneLine.printable(problem)),
        "All lines before are written. Fix the input and run the command again.",
        cause);
  }

  private void add(int line, JsonNode node) {
    Optional<Request.Put> put = ExportedKey.request(node, System.currentTimeMillis());
    if (put.isEmpty()) {
      expired++;
      return;
    }
    byte[] key = ExportedKey.bytes(node, "key");
    long size = key.length + ExportedKey.bytes(node, "value").length;
    if (batch.size() == MAX_KEYS
        || bytes + size > MAX_BYTES
        || keys.contains(ByteBuffer.wrap(key))) {
      flush();
    }
    batch.add(keepsExisting ? put.get().ifAbsent() : put.get());
    lines.add(line);
    keys.add(ByteBuffer.wrap(key));
    bytes += size;
  }

  private void flush() {
    List<Outcome<WriteResult>> outcomes = executeAll.apply(batch);
    for (int i = 0; i < outcomes.size(); i++) {
      switch (outcomes.get(i)) {
        case Outcome.Applied<WriteResult> _ -> written++;
        case Outcome.NotApplied<WriteResult> rejected
            when rejected.reason() == Outcome.Reason.CONDITION ->
            kept++;
        case Outcome.NotApplied<WriteResult> rejected ->
            throw failed(lines.get(i), "was not written", rejected.message());
        case Outcome.Unknown<WriteResult> unknown ->
            throw failed(lines.get(i), "may or may not have been written", unknown.message());
      }
    }
    batch.clear();
    lines.clear();
    keys.clear();
    bytes = 0;
  }

  private CommandFailure failed(int line, String outcome, String message) {
    return CommandFailure.failed(
        "The key of line %d %s: %s.".formatted(line, outcome, message),
        "All lines before %d are written. The same command may run again.".formatted(lines.get(0)));
  }
}
