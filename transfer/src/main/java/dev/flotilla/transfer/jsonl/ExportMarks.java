package dev.flotilla.transfer.jsonl;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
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
public final class ExportMarks {
  static final String MARK = "export";
  public static final String TOTAL = "export_keys";

  /** What version 0.3 printed for no keys. */
  static final String OLD_NO_KEYS = " ";

  private long marked;
  private long announced;
  private boolean endsWithinKey;

  /** Writes the lines of an export. It holds back the latest one, which may be the last. */
  static final class Writer {
    private final OutputStream out;
    private final ByteArrayOutputStream latest = new ByteArrayOutputStream();
    private final JsonGenerator json =
        JsonMapper.shared().writer().withRootValueSeparator("").createGenerator(latest);
    private long count;

    Writer(OutputStream out) {
      this.out = out;
    }

    long count() {
      return count;
    }

    void add(ExportedKey key) throws IOException {
      writeLatest();
      key.writeFields(json.writeStartObject());
      json.writeBooleanProperty(MARK, true).writeEndObject().flush();
      count++;
    }

    void add(ExportedPiece piece) throws IOException {
      writeLatest();
      ObjectNode line = piece.toJson().put(MARK, true);
      latest.writeBytes(line.toString().getBytes(StandardCharsets.UTF_8));
      count += continues(line) ? 0 : 1;
    }

    void finish() throws IOException {
      String last = latest.toString(StandardCharsets.UTF_8);
      String open = last.isEmpty() ? "{" : last.substring(0, last.length() - 1) + ",";
      out.write((open + "\"" + TOTAL + "\":" + count + "}\n").getBytes(StandardCharsets.UTF_8));
      out.flush();
    }

    /** In one piece, so that the output of a failed export ends with a whole line. */
    private void writeLatest() throws IOException {
      if (latest.size() > 0) {
        latest.write('\n');
        latest.writeTo(out);
        latest.reset();
      }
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
