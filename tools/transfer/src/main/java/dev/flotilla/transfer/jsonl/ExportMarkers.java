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
 * Writes and checks the markers that show whether a JSON Lines export is complete. Every line has
 * the field {@value #MARK}, and the last line has the number of keys in {@value #TOTAL}. An export
 * without keys is one line with only the total, to distinguish it from the empty output of an
 * export that failed at the start.
 *
 * <p>The markers are fields rather than separate lines, so that programs can treat each line as a
 * key, and exports may be sorted or concatenated. Lines without a marker are not counted, and a
 * collection that spans several lines is counted at its last line.
 */
public final class ExportMarkers {
  static final String MARK = "export";
  public static final String TOTAL = "export_keys";

  /** A field beside the total: a revision that no key has exceeded, not even a deleted one. */
  static final String REVISION = "export_revision";

  /** The output of release 0.3 for an export without keys. */
  static final String LEGACY_EMPTY_EXPORT = " ";

  private long markedKeys;
  private long declaredKeys;
  private long highestRevision;
  private boolean endsWithinKey;

  /**
   * Writes the lines of an export. The latest line is buffered, so that the total can be added if
   * it is the last.
   */
  static final class Writer {
    private final OutputStream out;
    private final ByteArrayOutputStream latest = new ByteArrayOutputStream();
    private final JsonGenerator json =
        JsonMapper.shared().writer().withRootValueSeparator("").createGenerator(latest);
    private long count;
    long highestRevision;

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

    void add(ExportedChunk chunk) throws IOException {
      writeLatest();
      ObjectNode line = chunk.toJson().put(MARK, true);
      latest.writeBytes(line.toString().getBytes(StandardCharsets.UTF_8));
      count += continues(line) ? 0 : 1;
    }

    void finish() throws IOException {
      String last = latest.toString(StandardCharsets.UTF_8);
      String unclosed = last.isEmpty() ? "{" : last.substring(0, last.length() - 1) + ",";
      String revision = highestRevision == 0 ? "" : "\"" + REVISION + "\":" + highestRevision + ",";
      out.write(
          (unclosed + revision + "\"" + TOTAL + "\":" + count + "}\n")
              .getBytes(StandardCharsets.UTF_8));
      out.flush();
    }

    /**
     * Writes the buffered line in a single call, so that the output of a failed export ends with a
     * complete line.
     */
    private void writeLatest() throws IOException {
      if (latest.size() > 0) {
        latest.write('\n');
        latest.writeTo(out);
        latest.reset();
      }
    }
  }

  /** Returns whether the line is a complete export without keys. */
  static boolean isEmptyExport(JsonNode line) {
    return line.size() == (line.has(REVISION) ? 2 : 1) && line.path(TOTAL).asLong(-1) == 0;
  }

  private static boolean continues(JsonNode line) {
    return line.path(ExportedChunk.MORE).asBoolean(false);
  }

  void count(JsonNode line) {
    endsWithinKey = continues(line);
    markedKeys += line.has(MARK) && !endsWithinKey ? 1 : 0;
    declaredKeys += line.path(TOTAL).asLong(0);
    highestRevision = Math.max(highestRevision, line.path(REVISION).asLong(0));
  }

  long highestRevision() {
    return highestRevision;
  }

  boolean sawMarkers() {
    return markedKeys > 0 || endsWithinKey;
  }

  /** Returns why the export is incomplete, or empty if it is complete or has no markers. */
  Optional<String> problem() {
    if (endsWithinKey) {
      return Optional.of("it ends within a collection");
    }
    if (markedKeys == declaredKeys) {
      return Optional.empty();
    }
    return Optional.of(
        markedKeys > declaredKeys
            ? "it has %,d keys, but not the last line of their export".formatted(markedKeys)
            : "it has %,d of %,d keys".formatted(markedKeys, declaredKeys));
  }
}
