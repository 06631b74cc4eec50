package dev.flotilla.launcher.data;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.WriteResult;
import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.launcher.terminal.Json;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.JsonNode;

/**
 * Writes the keys of an export. Keys go in batches whose writes run at the same time; a key that
 * comes twice begins a new batch, so that its last line wins.
 */
final class FileImport {
  private static final int MAX_KEYS = 1_000;

  /** Limits memory. A larger value is sent alone. */
  private static final long MAX_BYTES = 8 << 20;

  private final FlotillaClient client;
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
  FileImport(FlotillaClient client, boolean keepsExisting) {
    this.client = client;
    this.keepsExisting = keepsExisting;
  }

  /** Keys that were written, left as they are because they exist, and left out as expired. */
  record Counts(long written, long kept, long expired) {}

  /**
   * Reads to the end of the input.
   *
   * @throws CommandFailure when a line is no exported key or cannot be written. All lines before
   *     the batch with that line are written; of the others, some may be.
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
          "is no JSON, or was cut off",
          e);
    } catch (IllegalArgumentException e) {
      throw unreadable(line, "is no exported key: " + e.getMessage(), e);
    }
    flush();
    return new Counts(written, kept, expired);
  }

  private CommandFailure unreadable(int line, String problem, Exception cause) {
    flush();
    return CommandFailure.failed(
        "Line %d %s.".formatted(line, OneLine.printable(problem)),
        "All lines before are written. With the input mended, the same command may run again.",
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
    List<Outcome<WriteResult>> outcomes = client.executeAll(batch);
    for (int i = 0; i < outcomes.size(); i++) {
      switch (outcomes.get(i)) {
        case Outcome.Applied<WriteResult> _ -> written++;
        case Outcome.NotApplied<WriteResult> no when no.reason() == Outcome.Reason.CONDITION ->
            kept++;
        case Outcome.NotApplied<WriteResult> no -> throw failed(lines.get(i), no.message());
        case Outcome.Unknown<WriteResult> maybe -> throw failed(lines.get(i), maybe.message());
      }
    }
    batch.clear();
    lines.clear();
    keys.clear();
    bytes = 0;
  }

  private CommandFailure failed(int line, String message) {
    return CommandFailure.failed(
        "The key of line %d was not written: %s.".formatted(line, message),
        "All lines before %d are written. The same command may run again.".formatted(lines.get(0)));
  }
}
