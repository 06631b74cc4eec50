package dev.flotilla.launcher.data;

import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * What shows that an export is complete. Every line has the field {@value #MARK}, and the last one
 * has the number of keys in {@value #TOTAL}. An export without keys is one line with only that
 * field, because no output at all is what a failed export leaves.
 *
 * <p>The marks are fields and not lines of their own, so that programs can treat each line as a
 * key. Exports may be sorted or joined. Lines without a mark are not counted, and a large
 * collection counts with its last line.
 */
final class ExportMarks {
  static final String MARK = "export";
  static final String TOTAL = "export_keys";

  /** What version 0.3 printed for no keys. */
  static final String OLD_NO_KEYS = " ";

  private long marked;
  private long announced;
  private boolean endsWithinKey;

  /** Writes the lines of an export. It holds back the latest one, which may be the last. */
  static final class Writer {
    private final OutputStream out;
    private @Nullable ObjectNode latest;
    private long count;

    Writer(OutputStream out) {
      this.out = out;
    }

    long count() {
      return count;
    }

    void add(ExportedKey key) throws IOException {
      add(key.toJson());
    }

    void add(ExportedPiece piece) throws IOException {
      add(piece.toJson());
    }

    private void add(ObjectNode line) throws IOException {
      if (latest != null) {
        write(latest + "\n");
      }
      latest = line.put(MARK, true);
      count += continues(line) ? 0 : 1;
    }

    void finish() throws IOException {
      write((latest == null ? Json.MAPPER.createObjectNode() : latest).put(TOTAL, count) + "\n");
      out.flush();
    }

    private void write(String text) throws IOException {
      out.write(text.getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Whether the line is a whole export without keys. */
  static boolean isEmptyExport(JsonNode line) {
    return line.size() == 1 && line.path(TOTAL).asLong(-1) == 0;
  }

  private static boolean continues(JsonNode line) {
    return line.path(ExportedPiece.MORE).asBoolean(false);
  }

  void count(JsonNode line) {
    endsWithinKey = continues(line);
    marked += line.has(MARK) && !endsWithinKey ? 1 : 0;
    announced += line.path(TOTAL).asLong(0);
  }

  boolean sawMarks() {
    return marked > 0 || endsWithinKey;
  }

  /** Why the lines counted are not a whole export; empty if they are, or have no marks. */
  Optional<String> problem() {
    if (endsWithinKey) {
      return Optional.of("it ends within a collection");
    }
    if (marked == announced) {
      return Optional.empty();
    }
    return Optional.of(
        marked > announced
            ? "it has %,d keys, but not the last line of their export".formatted(marked)
            : "it has %,d of %,d keys".formatted(marked, announced));
  }
}
